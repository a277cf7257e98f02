// @ts-check
// The view of usage: who uses the cluster, and how much. It shows the same as keva top.

import { byId, element, setAttribute, setText } from './dom.js';
import { printable } from './folders.js';
import { bytes, count, list, milliseconds, nothing, timeOfDay } from './format.js';
import { readUsage, sumFolders } from './requests.js';
import { show } from './tables.js';

/**
 * @typedef {{ label: string, isHeader?: boolean, isNumber?: boolean, of: (row: any) => string, level?: (row: any) => string | null }} Column
 * @typedef {{ title: string, empty: string, columns: Column[] }} Table
 * @typedef {{ read: (origin: string) => Promise<void>, ids: string[], interval: number, dueAt: number }} Source
 */

const maxRows = 20;
const warnedPercent = 80;

/** @param {{ token?: string, address?: string }} row */
const callerOf = ({ token, address }) => (token === undefined ? `(${address ?? 'no owner'})` : printable(token));

/** @param {{ used_bytes: number, max_bytes: number }} quota */
const percentOf = (quota) => Math.floor((100 * quota.used_bytes) / quota.max_bytes);

/** @param {number} percent */
const levelOf = (percent) => (percent >= warnedPercent ? 'look' : null);

/** @type {(label: string, field: string, format?: (number: number) => string) => Column} */
const numberColumn = (label, field, format = count) => ({ label, isNumber: true, of: (row) => format(row[field]) });

/** @type {Record<string, Table>} */
const tables = {
  callers: {
    title: 'Tokens',
    empty: 'No client is connected.',
    columns: [
      { label: 'Token', isHeader: true, of: callerOf },
      numberColumn('Requests/s', 'requests_per_second'),
      numberColumn('Bytes/s', 'bytes_per_second', bytes),
      { ...numberColumn('Refused/s', 'refusals_per_second'), level: (caller) => (caller.refusals_per_second > 0 ? 'look' : null) },
      numberColumn('Refused in all', 'refusals'),
      numberColumn('Connections', 'connections'),
      numberColumn('Watches', 'watches'),
      numberColumn('Records', 'idempotency_records'),
    ],
  },
  folders: {
    title: 'Folders',
    empty: 'No keys yet.',
    columns: [
      { label: 'Folder', isHeader: true, of: (folder) => printable(folder.prefix) },
      numberColumn('Keys', 'keys'),
      numberColumn('Size', 'bytes', bytes),
    ],
  },
  quotas: {
    title: 'Quotas',
    empty: 'No prefix has a quota (store.quotas).',
    columns: [
      { label: 'Prefix', isHeader: true, of: (quota) => printable(quota.prefix) },
      numberColumn('Used', 'used_bytes', bytes),
      numberColumn('Quota', 'max_bytes', bytes),
      { label: 'Full', isNumber: true, of: (quota) => `${percentOf(quota)} %`, level: (quota) => levelOf(percentOf(quota)) },
      { label: 'Fullest node', of: (quota) => quota.node },
    ],
  },
  limits: {
    title: 'Shared limits',
    empty: '',
    columns: [
      { label: 'Limit', isHeader: true, of: (limit) => limit.limit.replaceAll('_', ' ') },
      { label: 'Full', isNumber: true, of: (limit) => `${limit.percent} %`, level: (limit) => levelOf(limit.percent) },
      { label: 'Fullest node', of: (limit) => limit.node },
      { label: 'Largest holder', of: (limit) => printable(limit.largest ?? nothing) },
    ],
  },
  hot: {
    title: 'Hot keys',
    empty: 'No key is used often.',
    columns: [
      { label: 'Key', isHeader: true, of: (hot) => printable(hot.key ?? `${hot.folder}(hidden)`) },
      numberColumn('Requests/s', 'requests_per_second'),
    ],
  },
  slow: {
    title: 'Slow requests',
    empty: 'No request has taken half a second.',
    columns: [
      { label: 'Time', isHeader: true, of: (slow) => timeOfDay(new Date(slow.at)) },
      { label: 'Token', of: callerOf },
      { label: 'Request', of: (slow) => `${slow.method} ${slow.route}` },
      { label: 'Folder', of: (slow) => printable(slow.folder) || nothing },
      { label: 'Node', of: (slow) => slow.node },
      numberColumn('Status', 'status'),
      numberColumn('Duration', 'milliseconds', milliseconds),
    ],
  },
};

// Adding up the folders reads all keys, so the page asks for that less often.
/** @type {Source[]} */
const sources = [
  { read: drawUsage, ids: ['callers', 'quotas', 'limits', 'hot', 'slow'], interval: 1000, dueAt: 0 },
  { read: drawFolders, ids: ['folders'], interval: 8000, dueAt: 0 },
];

byId('usage').append(...Object.entries(tables).map(([id, table]) => createPanel(id, table)));

/**
 * Call this often. The tables are read again a moment after their last answer, while the view is open.
 * @param {string} origin
 */
export function refreshUsage(origin) {
  if (!byId('usage').hidden) {
    sources.filter((source) => performance.now() >= source.dueAt).forEach((source) => refresh(source, origin));
  }
}

/** Removes what the last user has seen, such as a refusal before the sign-in. */
export function forgetUsage() {
  for (const source of sources) {
    source.ids.forEach((id) => draw(id, [], 'Waiting for an answer.'));
    source.dueAt = 0;
  }
}

/** @type {(source: Source, origin: string) => Promise<void>} */
async function refresh(source, origin) {
  source.dueAt = Infinity;
  try {
    await source.read(origin);
  } catch (failure) {
    source.ids.forEach((id) => draw(id, [], failure instanceof Error ? failure.message : ''));
  }

  source.dueAt = performance.now() + source.interval;
}

/** @param {string} origin */
async function drawUsage(origin) {
  const usage = await readUsage(origin);
  draw('callers', usage.callers, noteOnMissing('clients', usage.missing));
  draw('quotas', usage.quotas);
  draw('limits', usage.limits);
  draw('hot', usage.hot_keys);
  draw('slow', usage.slow_requests);
}

/** @param {string} origin */
async function drawFolders(origin) {
  const sums = await sumFolders(origin, '');
  const rows = sums.folders.slice(0, maxRows - 1);
  const rest = { prefix: '(other keys)', keys: sums.keys, bytes: sums.bytes };
  for (const folder of rows) {
    rest.keys -= folder.keys;
    rest.bytes -= folder.bytes;
  }

  draw('folders', rest.keys > 0 ? [...rows, rest] : rows, noteOnMissing('keys', sums.missing));
}

/** @type {(what: string, names: string[]) => string} */
function noteOnMissing(what, names) {
  return names.length === 0 ? '' : `The ${what} of ${list(names.map(printable))} are not counted: no answer.`;
}

/** @type {(id: string, rows: object[], note?: string) => void} */
function draw(id, rows, note = '') {
  const { columns, empty } = tables[id];
  const numbered = rows.slice(0, maxRows).map((row, place) => ({ ...row, place }));
  setAttribute(byId(`${id}-table`), 'hidden', rows.length === 0 ? '' : null);
  show(byId(`${id}-table`), columns, numbered, (/** @type {{ place: number }} */ row) => row.place, null);
  setText(byId(`${id}-note`), note === '' && rows.length === 0 ? empty : note);
}

/** @type {(id: string, table: Table) => HTMLElement} */
function createPanel(id, { title, columns }) {
  const headings = columns.map(({ label, isNumber }) => element('th', { scope: 'col', class: isNumber ? 'number' : '' }, label));
  return element(
    'section',
    { class: 'panel', id: `${id}-panel`, 'aria-labelledby': `${id}-title` },
    element('h2', { id: `${id}-title` }, title),
    element('table', { class: 'grid', id: `${id}-table`, hidden: '' }, element('thead', {}, element('tr', {}, ...headings)), element('tbody')),
    element('p', { class: 'note', id: `${id}-note` }),
  );
}
