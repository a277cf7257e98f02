// @ts-check
// Shows the difference between two versions of a key.

import { diffOf } from './diff.js';
import { byId, element, setText } from './dom.js';
import { printable } from './folders.js';
import { readHistory } from './requests.js';
import { storedText } from './values.js';

/** @typedef {import('./versions.js').Version} Version */

const maxLines = 1000;
const signs = { same: ' ', removed: '−', added: '+', skipped: ' ' };

let wanted = '';

/**
 * @param {string} origin
 * @param {string} id the key's id
 * @param {Version | undefined} before undefined to compare with nothing
 * @param {Version} after
 */
export async function showDiff(origin, id, before, after) {
  const pair = `${before?.revision} ${after.revision} ${id}`;
  if (pair === wanted) {
    return;
  }

  wanted = pair;
  try {
    const [one, other] = await Promise.all([before, after].map((version) => readLines(origin, id, version)));
    if (pair === wanted) {
      const lines = diffOf(one, other);
      const isSame = lines.every(({ kind }) => kind === 'same' || kind === 'skipped');
      draw(isSame ? [] : lines.slice(0, maxLines), isSame ? 'The values are the same.' : lines.length > maxLines ? 'Only the beginning is shown.' : '');
    }
  } catch (failure) {
    if (pair === wanted) {
      clearDiff(/** @type {Error} */ (failure).message);
    }
  }
}

export function clearDiff(note = '') {
  wanted = '';
  draw([], note);
}

/**
 * @param {string} origin
 * @param {string} id
 * @param {Version | undefined} version
 */
async function readLines(origin, id, version) {
  if (version?.change !== 'set') {
    return [];
  }

  const [whole] = (await readHistory(origin, `key=${id}&revision=${version.revision}`)).versions;
  if (whole === undefined || whole.too_large) {
    throw new Error(`The value of revision ${version.revision} is not kept.`);
  }

  const text = storedText(whole);
  if (text === null) {
    throw new Error(`The value of revision ${version.revision} is not text. To get its bytes, use keva kv history --revision.`);
  }

  return text.split('\n');
}

/**
 * @param {import('./diff.js').Line[]} lines
 * @param {string} note
 */
function draw(lines, note) {
  byId('diff').hidden = lines.length === 0;
  byId('diff').replaceChildren(...lines.map(({ kind, text, changed: [from, to] = [0, 0] }) => element(
    'div',
    { class: kind },
    element('b', {}, signs[kind]),
    element('span', {}, visible(text.slice(0, from)), element('mark', {}, visible(text.slice(from, to))), visible(text.slice(to))),
  )));
  setText(byId('diff-note'), note);
}

/** @param {string} text */
const visible = (text) => text.split('\t').map(printable).join('\t');
