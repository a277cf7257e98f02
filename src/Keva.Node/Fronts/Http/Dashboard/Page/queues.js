// Reads job queues and their dead letters, and retries or deletes a dead letter. docs/HTTP.md describes the keys of a queue.

import { idOf } from './folders.js';
import { listFolders, listPage, readKey, readRights, RequestFailed, transact } from './requests.js';

const root = 'queue/';
const maxQueues = 25;
const maxDelayed = 1000;
const maxLetters = 25;

export async function readQueues(origin) {
  const { prefixes = [], more } = await findQueues(origin);
  const rows = [];
  for (const prefix of prefixes) {
    const queue = await countJobs(origin, prefix);
    if (queue.ready + queue.running + queue.delayed + queue.dead > 0) {
      rows.push(queue);
    }
  }

  return { rows, hasMore: more };
}

/** A token that may not list all queues names its own queues in its rights. */
async function findQueues(origin) {
  try {
    return await listFolders(origin, root, maxQueues);
  } catch (failure) {
    const rights = failure.code === 'forbidden' ? await readRights(origin).catch(() => []) : [];
    const prefixes = [...new Set(rights.flatMap((right) => /^(?:read|write):(queue\/[^/]+\/)\*$/.exec(right)?.[1] ?? []))].sort();
    if (prefixes.length === 0) {
      throw failure;
    }

    return { prefixes: prefixes.slice(0, maxQueues), more: prefixes.length > maxQueues };
  }
}

/** The first dead letters of each queue that has any. */
export async function readLetters(origin, queues) {
  const rows = [];
  for (const queue of queues.filter(({ dead }) => dead > 0)) {
    const folder = `${root}${queue.name}/`;
    const [letters, errors] = await Promise.all([
      listPage(origin, `${folder}dead/`, maxLetters), listPage(origin, `${folder}errors/`, maxLetters, true),
    ]);
    for (const { key, revision } of letters.keys) {
      const id = key.slice(`${folder}dead/`.length);
      const error = errors.keys.find((entry) => entry.key === `${folder}errors/${id}`)?.val ?? '';
      rows.push({ name: key, queue: queue.name, folder, id, revision, ...parseError(error) });
    }
  }

  return { rows, hasMore: queues.some(({ dead }) => dead > maxLetters) };
}

export async function retryLetter(origin, letter) {
  const job = `${letter.folder}jobs/${letter.id}`;
  const bytes = (await readKey(origin, idOf(letter.name)))?.bytes ?? [];
  const val64 = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
  await removeLetter(origin, letter, [{ key: job, exists: false }], [{ cmd: 'set', key: job, val64 }]);
}

export const deleteLetter = (origin, letter) => removeLetter(origin, letter, [], []);

async function removeLetter(origin, { name: key, folder, id, revision }, conditions, commands) {
  const { succeeded } = await transact(origin, {
    if: [{ key, revision }, ...conditions],

    // A deletion answers with the value, so the value is emptied first.
    then: [{ cmd: 'set', key, val: '' }, { cmd: 'delete', key }, { cmd: 'delete', key: `${folder}errors/${id}` }, ...commands],
  });
  if (!succeeded) {
    throw new RequestFailed('Nothing was changed: the dead letter has just changed, or a job has the same id.', 'precondition_failed', 412);
  }
}

/** Each job counts once. A delayed job that is due counts as ready. */
async function countJobs(origin, prefix) {
  const [jobs, claims, dead, delayed] = await Promise.all([
    ...['jobs/', 'claims/', 'dead/'].map((folder) => listPage(origin, prefix + folder, 1)),
    listPage(origin, `${prefix}delayed/`, maxDelayed),
  ]);
  const end = `${prefix}delayed/${Date.now() + 1}`;
  const due = delayed.keys.filter(({ key }) => key < end).length;
  return {
    name: prefix.slice(root.length, -1),
    ready: Math.max(0, jobs.count + due - claims.count),
    running: claims.count,
    delayed: delayed.count - due,
    dead: dead.count,
    mayHaveMoreDue: due === delayed.keys.length && due < delayed.count,
  };
}

function parseError(text) {
  const [, summary = text, time, details = ''] = /^(.*?)\nFailed at: ([-\d]+T[:\d]+Z)(?:\n(.*))?$/s.exec(text) ?? [];
  const failedAt = new Date(time);
  return { summary, details, failedAt: Number.isNaN(failedAt.getTime()) ? null : failedAt };
}
