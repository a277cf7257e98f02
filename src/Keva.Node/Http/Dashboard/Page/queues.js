// Reads the jobs of queues, and retries or deletes dead letters. docs/reference/HTTP.md describes the keys of a queue.

import { idOf } from './folders.js';
import { listPage, readKey, RequestFailed, transact } from './requests.js';
import { storedText } from './values.js';

/**
 * @typedef {{ name: string, ready: number, running: number, delayed: number, dead: number }} Queue
 * @typedef {{ key: string, revision: number, size: number, val?: string }} Listed
 * @typedef {Listed & { id: string, due?: Date, attempts?: number, worker?: string, content?: string | null }} Job
 * @typedef {Job & { queue: string, summary: string, details: string, failedAt: Date | null }} Letter
 * @typedef {{ name: string, schedule: string, last: Date | null }} Schedule
 */

export const maxShown = 25;
const maxContentBytes = 16 * 1024;
const maxListed = 1000;
const lettersAtOnce = 16;

/** @type {(queue: string, folder: string) => string} */
const prefixOf = (queue, folder) => `queue/${queue}/${folder}/`;

/**
 * The first jobs of each state, and the recurring jobs.
 * @param {string} origin
 * @param {string} queue
 */
export async function readJobs(origin, queue) {
  const [plain, timed, claims, schedules] = await Promise.all([
    list(origin, queue, 'jobs', maxListed), list(origin, queue, 'delayed', maxListed),
    list(origin, queue, 'claims', maxListed, true), list(origin, queue, 'schedules', maxListed, true),
  ]);
  const workers = new Map(claims.map(({ id, val }) => [id, val ?? '']));
  const all = [...timed.flatMap(parseDelayed), ...plain].map((job) => ({ ...job, worker: workers.get(job.id) }));
  const isDelayed = (/** @type {Job} */ job) => job.due !== undefined && job.due > new Date();
  const [running, ready, delayed] = await Promise.all([
    all.filter((job) => job.worker !== undefined),
    all.filter((job) => job.worker === undefined && !isDelayed(job)),
    all.filter((job) => job.worker === undefined && isDelayed(job)),
  ].map((jobs) => withContent(origin, jobs.slice(0, maxShown))));
  return { running, ready, delayed, schedules: schedules.map(parseSchedule) };
}

/**
 * The first dead letters of a queue.
 * @param {string} origin
 * @param {string} queue
 * @returns {Promise<Letter[]>}
 */
export async function readLetters(origin, queue) {
  const [letters, errors] = await Promise.all([list(origin, queue, 'dead', maxShown), list(origin, queue, 'errors', maxShown, true)]);
  return (await withContent(origin, letters))
    .map((letter) => ({ ...letter, queue, ...parseError(errors.find(({ id }) => id === letter.id)?.val ?? '') }));
}

/** @typedef {(origin: string, queue: string, letter: Job) => Promise<void>} LetterChange */

/** @type {LetterChange} */
export async function retryLetter(origin, queue, letter) {
  const job = prefixOf(queue, 'jobs') + letter.id;
  const bytes = (await readKey(origin, idOf(letter.key)))?.bytes ?? [];
  const val64 = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
  await removeLetter(origin, queue, letter, [{ key: job, exists: false }], [{ cmd: 'set', key: job, val64 }]);
}

/** @type {LetterChange} */
export const deleteLetter = (origin, queue, letter) => removeLetter(origin, queue, letter, [], []);

/**
 * Changes the dead letters that exist now. A job that dies meanwhile stays, because the user has not seen it.
 * @param {string} origin
 * @param {string} queue
 * @param {LetterChange} change
 * @param {{ done: number, skipped: number }} tally counts the letters, also if the call fails
 * @param {() => void} onProgress
 */
export async function changeAllLetters(origin, queue, change, tally, onProgress) {
  const prefix = prefixOf(queue, 'dead');
  let page = await listPage(origin, prefix, lettersAtOnce);
  const begunAt = page.revision;
  for (;;) {
    const letters = page.keys.filter((/** @type {Listed} */ letter) => letter.revision <= begunAt);
    const results = await Promise.allSettled(letters.map((/** @type {Listed} */ letter) => change(origin, queue, { ...letter, id: letter.key.slice(prefix.length) })));
    const failures = results.flatMap((result) => (result.status === 'rejected' ? [result.reason] : []));
    tally.done += results.length - failures.length;
    tally.skipped += failures.length;
    const obstacle = failures.find(({ code }) => code !== 'precondition_failed');
    if (obstacle) {
      throw obstacle;
    }

    if (!page.more) {
      return;
    }

    onProgress();
    page = await listPage(origin, prefix, lettersAtOnce, false, idOf(page.next, page.next64));
  }
}

/**
 * @param {string} origin
 * @param {string} queue
 * @param {Job} letter
 * @param {object[]} conditions
 * @param {object[]} commands
 */
async function removeLetter(origin, queue, { key, id, revision }, conditions, commands) {
  const { succeeded } = await transact(origin, {
    if: [{ key, revision }, ...conditions],

    // A deletion answers with the value, so the value is emptied first.
    then: [{ cmd: 'set', key, val: '' }, { cmd: 'delete', key }, { cmd: 'delete', key: prefixOf(queue, 'errors') + id }, ...commands],
  });
  if (!succeeded) {
    throw new RequestFailed('Nothing was changed: the dead letter has just changed, or a job has the same id.', 'precondition_failed', 412);
  }
}

/** @type {(origin: string, queue: string, folder: string, limit: number, withValues?: boolean) => Promise<Job[]>} */
async function list(origin, queue, folder, limit, withValues = false) {
  const prefix = prefixOf(queue, folder);
  const { keys } = await listPage(origin, prefix, limit, withValues);
  return keys.map((/** @type {Listed} */ listed) => ({ ...listed, id: listed.key.slice(prefix.length) }));
}

/**
 * Adds the content of the small jobs. It is null if it is not text, and undefined if it is large, or if the job has just ended.
 * @param {string} origin
 * @param {Job[]} jobs
 * @returns {Promise<Job[]>}
 */
async function withContent(origin, jobs) {
  const small = jobs.filter(({ size }) => size <= maxContentBytes);
  const { results = [] } = small.length === 0 ? {} : await transact(origin, { then: small.map(({ key }) => ({ cmd: 'get', key })) });
  return jobs.map((job) => {
    const read = results[small.indexOf(job)];
    return read?.revision ? { ...job, content: storedText(read) } : job;
  });
}

/** @param {Job} job */
function parseDelayed(job) {
  const [, due, attempts, id] = /^(\d{13})-(\d+)-(.+)$/s.exec(job.id) ?? [];
  return id === undefined ? [] : [{ ...job, id, due: new Date(Number(due)), attempts: Number(attempts) }];
}

/** @param {string | undefined} text */
function dateOf(text) {
  const date = new Date(text ?? NaN);
  return Number.isNaN(date.getTime()) ? null : date;
}

/** @type {(record: Job) => Schedule} */
function parseSchedule({ id, val = '' }) {
  const [, time, schedule = val] = /^([-\d]+T[:\d]+Z) (.*)$/s.exec(val) ?? [];
  return { name: id, schedule, last: dateOf(time) };
}

/** @param {string} text */
function parseError(text) {
  const [, summary = text, time, details = ''] = /^(.*?)\nFailed at: ([-\d]+T[:\d]+Z)(?:\n(.*))?$/s.exec(text) ?? [];
  return { summary, details, failedAt: dateOf(time) };
}
