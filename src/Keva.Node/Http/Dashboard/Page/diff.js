// @ts-check
// The difference between two texts, line by line.

const contextLines = 3;
const contextSigns = 60;
const maxComparedPairs = 4_000_000;

/**
 * @typedef {object} Line
 * @property {'same' | 'removed' | 'added' | 'skipped'} kind
 * @property {string} text
 * @property {[number, number]} [changed] the range of the text that differs from the line on the other side
 */

/**
 * @param {string[]} before
 * @param {string[]} after
 * @returns {Line[]} the changed lines, with a few unchanged lines around them
 */
export function diffOf(before, after) {
  const [head, tail] = commonEnds(before, after);
  const middle = compare(before.slice(head, before.length - tail), after.slice(head, after.length - tail));
  return shorten([...linesOf('same', before.slice(0, head)), ...middle, ...linesOf('same', before.slice(before.length - tail))]);
}

/** @type {(kind: Line['kind'], texts: string[]) => Line[]} */
const linesOf = (kind, texts) => texts.map((text) => ({ kind, text }));

/**
 * How many items are equal at the beginning, and how many others at the end.
 * @param {ArrayLike<string>} one
 * @param {ArrayLike<string>} other
 */
function commonEnds(one, other) {
  const most = Math.min(one.length, other.length);
  let head = 0;
  while (head < most && one[head] === other[head]) {
    head += 1;
  }

  let tail = 0;
  while (head + tail < most && one[one.length - 1 - tail] === other[other.length - 1 - tail]) {
    tail += 1;
  }

  return [head, tail];
}

/**
 * Keeps the longest common subsequence. Very long texts count as replaced.
 * @param {string[]} before
 * @param {string[]} after
 */
function compare(before, after) {
  if (before.length * after.length > maxComparedPairs) {
    return replaced(before, after);
  }

  const common = Array.from({ length: before.length + 1 }, () => new Uint16Array(after.length + 1));
  for (let i = before.length - 1; i >= 0; i -= 1) {
    for (let j = after.length - 1; j >= 0; j -= 1) {
      common[i][j] = before[i] === after[j] ? common[i + 1][j + 1] + 1 : Math.max(common[i + 1][j], common[i][j + 1]);
    }
  }

  /** @type {Line[][]} */
  const blocks = [];
  let [i, j, firstRemoved, firstAdded] = [0, 0, 0, 0];
  while (i < before.length && j < after.length) {
    if (before[i] === after[j]) {
      blocks.push(replaced(before.slice(firstRemoved, i), after.slice(firstAdded, j)), linesOf('same', [before[i]]));
      [firstRemoved, firstAdded] = [++i, ++j];
    } else if (common[i + 1][j] >= common[i][j + 1]) {
      i += 1;
    } else {
      j += 1;
    }
  }

  return [...blocks.flat(), ...replaced(before.slice(firstRemoved), after.slice(firstAdded))];
}

/**
 * If each removed line has an added one, marks what differs between the two.
 * @param {string[]} removed
 * @param {string[]} added
 * @returns {Line[]}
 */
function replaced(removed, added) {
  if (removed.length !== added.length) {
    return [...linesOf('removed', removed), ...linesOf('added', added)];
  }

  const ends = removed.map((text, index) => commonEnds([...text], [...added[index]]));
  return [...removed.map((text, index) => marked('removed', text, ends[index])), ...added.map((text, index) => marked('added', text, ends[index]))];
}

/**
 * Cuts long unchanged ends, because a whole value is often one line.
 * @param {Line['kind']} kind
 * @param {string} text
 * @param {number[]} ends how many characters are unchanged at the beginning and at the end
 * @returns {Line}
 */
function marked(kind, text, [head, tail]) {
  const signs = [...text];
  const end = signs.length - tail;
  const front = (head > contextSigns ? '…' : '') + signs.slice(Math.max(0, head - contextSigns), head).join('');
  const middle = signs.slice(head, end).join('');
  const back = signs.slice(end, end + contextSigns).join('') + (tail > contextSigns ? '…' : '');
  return { kind, text: front + middle + back, changed: [front.length, front.length + middle.length] };
}

/**
 * Replaces each long run of unchanged lines with one line.
 * @param {Line[]} lines
 */
function shorten(lines) {
  /** @type {Line[]} */
  const shown = [];
  lines.forEach((line, index) => {
    if (lines.slice(Math.max(0, index - contextLines), index + contextLines + 1).some(({ kind }) => kind !== 'same')) {
      shown.push(line);
    } else if (shown.at(-1)?.kind !== 'skipped') {
      shown.push({ kind: 'skipped', text: '⋯' });
    }
  });
  return shown;
}
