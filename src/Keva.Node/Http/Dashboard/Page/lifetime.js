// @ts-check
// Describes a key's expiry and session.

import { span } from './format.js';

const momentFormat = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'medium' });

/**
 * Says when a key expires; empty if that is not known.
 * @param {{ endsAt: number | null, revision: string | null }} value as readKey returns it
 * @param {{ revision?: number, session?: boolean }} [listed] the key's entry in a list. Only a list tells of a session
 */
export function describeExpiry({ endsAt, revision }, listed) {
  const isOfSession = listed !== undefined && String(listed.revision) === revision ? listed.session === true : null;
  if (endsAt !== null) {
    return `${momentFormat.format(endsAt)}${isOfSession ? ', or earlier with its session' : ''}`;
  }

  if (isOfSession === null) {
    return '';
  }

  return isOfSession ? 'with its session' : 'never';
}

/**
 * A sentence for a user who is about to replace this value; empty if the key has no deadline.
 * @param {{ endsAt: number | null } | null} value
 */
export function noteOnExpiry(value) {
  return value?.endsAt ? `The key expires in ${span(value.endsAt - Date.now())}, also with the new value.` : '';
}
