// The age of scheduled backups. Each node reports only its own, and each backup holds the whole cluster.

import { nothing, span } from './format.js';

/** Describes the newest good backup of these members. */
export function lastBackupOf(members) {
  const schedules = members.map(({ own }) => own?.backup).filter(Boolean);
  const ages = schedules.map((schedule) => schedule.age_seconds).filter(Number.isFinite);
  if (ages.length > 0) {
    return `${span(Math.min(...ages) * 1000)} ago`;
  }

  // A member that the page does not reach may have backups.
  if (members.length === 0 || members.some(({ own }) => own === null)) {
    return nothing;
  }

  return schedules.length > 0 ? 'none known' : 'no schedule';
}

/** Describes the changes that these members have saved: how old the newest one is, and how far back a restore can go. */
export function savedChangesOf(members) {
  const all = members.map(({ own }) => own?.backup?.changes).filter(Boolean);
  const ages = all.map((changes) => changes.age_seconds).filter(Number.isFinite);
  const reaches = all.map((changes) => changes.reach_seconds).filter(Number.isFinite);
  return {
    isOn: all.length > 0,
    age: ages.length > 0 ? `${span(Math.min(...ages) * 1000)} ago` : 'none yet',
    reach: reaches.length > 0 ? span(Math.max(...reaches) * 1000) : nothing,
  };
}

/** @typedef {{ name: string, age_seconds?: number }} Follower */
/** @typedef {{ own: ?{ backup?: { followers?: Follower[] } } }} Member */

/**
 * Describes the newest copy that a follower keeps on another machine.
 * @param {Member[]} members
 * @returns {?string} null unless a member writes backups, and knows followers
 */
export function copyOf(members) {
  const known = members.map(({ own }) => own?.backup?.followers).filter((followers) => followers !== undefined);
  const ages = known.flat().map((follower) => follower.age_seconds).filter((age) => age !== undefined);
  if (ages.length > 0) {
    return `${span(Math.min(...ages) * 1000)} old`;
  }

  return known.length > 0 ? 'none' : null;
}
