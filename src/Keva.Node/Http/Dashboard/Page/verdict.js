// Shows problems and safe actions. Combines the leader's health assessment with problems that only this page can see.

import { adviceOf } from './advice.js';
import { list, plural, span } from './format.js';

const leaderlessLimitMs = 3000;

// Warnings of the nodes that only repeat what the headline is about.
const saidByHeadline = new Set(['member_down', 'quorum_at_risk', 'space_at_risk', 'no_leader']);
const seriousWarnings = new Set(['disk_full', 'store_full', 'quarantined']);

/**
 * @param cluster the result of clusterOf
 * @param leaderlessMs for how long there has been no leader
 * @param unreached the names of the running members that have not answered this page for a while
 * @returns level (good, look or bad), headline, summary, warnings, steps, and problems, the worst first: each with level, text and hint
 */
export function verdictOf(cluster, leaderlessMs, unreached) {
  const problems = [...problemsOfCluster(cluster), ...cluster.members.flatMap((member) => problemsOfMember(member, cluster)), ...warningsOf(cluster)];
  if (unreached.length > 0) {
    const reachesOnlyOne = cluster.members.filter((member) => member.own).length === 1;
    problems.push({
      level: reachesOnlyOne ? 'good' : 'look',
      text: `This browser cannot reach ${list(unreached)}`,
      hint: 'The page lacks the requests, disks and warnings of such a member. That is normal behind a proxy or a forwarded port.',
    });
  }

  problems.sort((one, other) => Number(other.level === 'bad') - Number(one.level === 'bad'));
  const words = wordsFor(cluster, leaderlessMs, problems);
  return { ...words, level: worst([words.level, ...problems.map((problem) => problem.level)]), problems: problems.map(withoutRepeatedHint) };
}

// The warnings of several nodes may differ only in their numbers.
function withoutRepeatedHint(problem, place, all) {
  return all.findLastIndex(({ hint }) => hint === problem.hint) === place ? problem : { ...problem, hint: '' };
}

function wordsFor(cluster, leaderlessMs, problems) {
  const { health } = cluster;
  if (cluster.members.length === 0) {
    return { level: 'look', headline: 'Not yet in a cluster', summary: cluster.notReadyReason ?? 'This node waits for others.' };
  }

  if (cluster.differing.length > 0) {
    return {
      level: 'bad',
      headline: 'The members have different data',
      summary: '',
      warnings: ['Keep all data directories as they are.'],
      steps: [{ text: 'Stop writing.' }, { text: 'Find out which member is wrong:', command: 'keva cluster status' }],
    };
  }

  const advice = adviceOf(health);
  if (cluster.leader === null) {
    // Only a leader says which nodes may stop. The steps for a quarantine ask for a stop themselves.
    if (advice.warnings.length === 0 && !cluster.members.some((member) => member.status === 'quarantined')) {
      advice.warnings.push('For now, stop no node, and keep all data directories.');
    }

    return { level: leaderlessMs > leaderlessLimitMs ? 'bad' : 'look', headline: `No leader for ${span(leaderlessMs)}`, ...advice };
  }

  return health.problems.length > 0
    ? { level: health.has_quorum === false || health.spaces?.without_quorum > 0 ? 'bad' : 'look', headline: health.problems.join('; '), ...advice }
    : { level: health.has_quorum ? 'good' : 'look', headline: servingHeadline(problems), ...advice };
}

function servingHeadline(problems) {
  const count = problems.filter(({ level }) => level !== 'good').length;
  return count === 0 ? 'All is well' : `Serving, with ${plural(count, 'thing', 'things')} to look at`;
}

function problemsOfCluster(cluster) {
  const problems = [];
  if (cluster.differing.length > 0) {
    problems.push({ level: 'bad', text: `The data of ${list(cluster.differing)} differs at the same log entry`, hint: 'Replicas never differ: this is a defect of the program, or of memory or disk.' });
  }

  const versions = Object.entries(Object.groupBy(cluster.members.filter((member) => member.version), (member) => member.version));
  if (versions.length > 1) {
    const texts = versions.map(([version, members]) => `${version} on ${list(members.map((member) => member.name))}`);
    problems.push({ level: 'look', text: `Several versions run: ${texts.sort().join('; ')}`, hint: 'Finish the upgrade.' });
  }

  if (cluster.deadLetters > 0) {
    problems.push({ level: 'look', text: `The queues have ${plural(cluster.deadLetters, 'dead letter', 'dead letters')}`, hint: 'Retry or delete them under Locks and queues.' });
  }

  return problems;
}

function problemsOfMember(member, cluster) {
  const problems = [];
  const { own, name } = member;
  if (member.status === 'cut off') {
    problems.push({ level: 'bad', text: `${name} answers this page, but not the others`, hint: 'Look at the network between the nodes, on keva_port.' });
  }

  // Without a leader no node is ready, and the headline already says why.
  if (own && !own.ready && own.not_ready_reason && member.isUp && cluster.leader !== null) {
    problems.push({ level: 'look', text: `${name} is not ready`, hint: own.not_ready_reason });
  }

  return problems;
}

/** A warning that several nodes have appears once. */
function warningsOf(cluster) {
  const all = cluster.members.flatMap(({ own, name }) => (own?.warnings ?? []).map((warning) => ({ ...warning, name })));
  return [...Map.groupBy(all.filter(({ code }) => !saidByHeadline.has(code)), ({ text }) => text)].map(([text, same]) => ({
    level: seriousWarnings.has(same[0].code) ? 'bad' : 'look',
    text: `${list(same.map(({ name }) => name))}: ${text}`,
    hint: same[0].hint,
  }));
}

function worst(levels) {
  return ['bad', 'look'].find((level) => levels.includes(level)) ?? 'good';
}
