// @ts-check
// The jobs of one queue, with their content, and its recurring jobs.

import { byId, element, keepChildren, setText } from './dom.js';
import { hashOf, printable } from './folders.js';
import { bytes, count, nothing, plural, timeOfDay } from './format.js';
import { readJobs } from './queues.js';
import { show } from './tables.js';

/**
 * @typedef {import('./queues.js').Job} Job
 * @typedef {import('./queues.js').Queue} Queue
 * @typedef {import('./queues.js').Schedule} Schedule
 */

const states = /** @type {const} */ (['running', 'ready', 'delayed']);
const maxInlineLength = 160;

const scheduleColumns = [
  { label: 'Recurring job', isHeader: true, of: (/** @type {Schedule} */ { name }) => printable(name) },
  { label: 'Schedule', isCode: true, of: (/** @type {Schedule} */ { schedule }) => printable(schedule) },
  { label: 'Last run', of: (/** @type {Schedule} */ { last }) => (last ? timeOfDay(last) : nothing) },
];

const chooser = /** @type {HTMLSelectElement} */ (byId('job-queue'));

/**
 * Shows the queue that the user has chosen.
 * @param {string} origin
 * @param {Queue[]} queues
 */
export async function showJobs(origin, queues) {
  byId('jobs-panel').hidden = queues.length === 0;
  keepChildren(chooser, queues, (/** @type {Queue} */ { name }) => name, (/** @type {Queue} */ { name }) => element('option', {}, name), () => {});
  const queue = queues.find(({ name }) => name === chooser.value);
  if (queue === undefined) {
    return;
  }

  const { jobs, failure } = await readJobs(origin, queue.name).then((read) => ({ jobs: read, failure: null }), (error) => ({ jobs: null, failure: error }));
  if (queue.name !== chooser.value) {
    return;
  }

  for (const state of states) {
    const shown = jobs?.[state] ?? [];
    byId(`${state}-section`).hidden = shown.length === 0;
    setText(byId(`${state}-count`), queue[state] > shown.length ? `${count(shown.length)} of ${count(queue[state])}` : count(shown.length));
    keepChildren(byId(`${state}-jobs`), shown, (/** @type {Job} */ job) => `${job.revision} ${job.worker} ${job.key}`, createRow, () => {});
  }

  byId('schedule-table').hidden = !jobs?.schedules.length;
  show(byId('schedule-table'), scheduleColumns, jobs?.schedules ?? [], (/** @type {Schedule} */ { name }) => name, null);
  setText(byId('job-note'), failure?.message ?? (states.some((state) => jobs?.[state].length) ? '' : 'No job waits or runs.'));
}

/** @param {Job} job */
export function contentOf({ key, size, content }) {
  if (typeof content !== 'string') {
    return element('p', {}, element('a', { href: hashOf(key) }, `Open the content (${bytes(size)}) under Keys`));
  }

  return content.length <= maxInlineLength
    ? element('p', { class: 'content' }, content)
    : element('details', {}, element('summary', { class: 'content' }, `${content.slice(0, maxInlineLength)}…`), element('pre', {}, content));
}

/** @param {Job} job */
function createRow(job) {
  const facts = [
    printable(job.id),
    job.worker ? `on ${printable(job.worker)}` : '',
    job.due && job.worker === undefined ? `due ${timeOfDay(job.due)}` : '',
    job.attempts ? `after ${plural(job.attempts, 'attempt', 'attempts')}` : '',
  ];
  return element('li', {}, element('div', {}, contentOf(job), element('p', { class: 'quiet' }, facts.filter((fact) => fact !== '').join(' · '))));
}
