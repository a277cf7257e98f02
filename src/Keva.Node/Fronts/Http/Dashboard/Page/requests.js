// The page's requests for keys, locks and spaces.

import { authorized, noteRefusal } from './access.js';
import { openStream } from './stream.js';

const timeout = 6000;

export class RequestFailed extends Error {
  constructor(sentence, code) {
    super(sentence);
    this.code = code;
  }
}

/** A page of keys from the node's local state. */
export async function listKeys(origin, prefix, after, limit) {
  const parameters = new URLSearchParams({ prefix, after, limit });

  // The node does not decode a plus as a space in these URLs.
  const response = await send(`${origin}/v1/dashboard/keys?${parameters.toString().replaceAll('+', '%20')}`);
  return response.json();
}

/** The parts of the key tree that have a Raft group of their own. */
export async function listSpaces(origin) {
  const response = await send(`${origin}/v1/spaces`);
  return (await response.json()).spaces;
}

/** Each node's share of the spread keys, and the move that is under way. */
export async function readLayout(origin) {
  return (await send(`${origin}/v1/spread`)).json();
}

/** The first page of the locks. */
export async function listLocks(origin) {
  return (await send(`${origin}/v1/locks`)).json();
}

/** The first page of the prefixes that end with the next slash after this prefix. */
export async function listFolders(origin, prefix, limit) {
  return (await send(`${origin}/v1/storage/keys?prefix=${encodeURIComponent(prefix)}&delimiter=/&limit=${limit}`)).json();
}

export async function countKeys(origin, prefix) {
  const response = await send(`${origin}/v1/storage/keys?prefix=${encodeURIComponent(prefix)}&count=true&limit=1`);
  return (await response.json()).count;
}

/** The value with its metadata, or null if the key does not exist. Without a leader, reads the node's local state. */
export async function readKey(origin, key) {
  try {
    return await read(origin, key, 'linearizable');
  } catch (failure) {
    if (failure.code === 'no_leader' || failure.code === 'timeout') {
      return read(origin, key, 'stale');
    }

    throw failure;
  }
}

/**
 * @param revision the revision that the key must have; null if the key must not exist. On a mismatch, the key stays unchanged and the call
 * fails with precondition_failed.
 */
export async function setKey(origin, key, value, revision) {
  await change(urlOf(origin, key), { method: 'PUT', body: new Blob([value]) }, revision);
}

/** @param revision the revision that the key must have */
export async function deleteKey(origin, key, revision) {
  await change(urlOf(origin, key), { method: 'DELETE' }, revision);
}

/**
 * Calls back once: when a key with the prefix has changed since the revision, or when the watch fails. Returns a function that cancels the
 * watch.
 */
export function onNextChange(origin, prefix, since, tell) {
  const end = openStream(`${origin}/v1/storage/watch?prefix=${encodeURIComponent(prefix)}&since=${since}&groups=all`, () => {
    end();
    tell();
  }, tell);
  return end;
}

async function change(url, options, revision) {
  const condition = revision === null ? { 'If-None-Match': '*' } : { 'If-Match': `"${revision}"` };
  try {
    await send(url, { ...options, headers: condition });
  } catch (failure) {
    if (failure.code !== 'upgrade_needed') {
      throw failure;
    }

    // Some members do not support conditions yet. Write without one: the value was as expected a moment ago.
    await send(url, options);
  }
}

async function read(origin, key, consistency) {
  const response = await send(`${urlOf(origin, key)}?consistency=${consistency}`);
  return response.status === 204 ? null : {
    bytes: new Uint8Array(await response.arrayBuffer()),
    revision: response.headers.get('ETag')?.replaceAll('"', '') ?? null,
    consistency: response.headers.get('Keva-Consistency') ?? consistency,
    age: response.headers.get('Keva-Age'),
    endsAt: response.headers.has('Keva-Ttl') ? Date.now() + Number(response.headers.get('Keva-Ttl')) * 1000 : null,
    node: response.headers.get('Keva-Node'),
  };
}

function urlOf(origin, key) {
  if (key === '.' || key === '..' || key.includes('\0')) {
    throw new RequestFailed('A browser cannot name this key in a URL; use keva kv.', 'bad_request');
  }

  return `${origin}/v1/storage/key/${encodeURIComponent(key)}`;
}

async function send(url, wanted = {}) {
  const options = authorized({ ...wanted, cache: 'no-store', signal: AbortSignal.timeout(timeout) });
  let response;
  try {
    response = await fetch(url, options);
  } catch (problem) {
    throw problem.name === 'TimeoutError'
      ? new RequestFailed('There was no answer in time.', 'timeout')
      : new RequestFailed('The node does not answer.', 'unreachable');
  }

  if (response.ok) {
    return response;
  }

  const answer = await response.json().catch(() => ({}));
  noteRefusal(response, answer, options);
  throw new RequestFailed(answer.error ?? `The node answered ${response.status}.`, answer.code);
}
