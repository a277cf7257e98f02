// Merges the pictures (status reports) of all responding nodes into one picture of the cluster.

// Under heavy load, this many entries are in flight at any time.
const toleratedEntries = 1000;

// The problems that a responding member can have.
const shortcomings = { disk_full: 'disk full', disk_stalls: 'disk stalls', lags_behind: 'lags behind' };
const faults = { slow_disk: 'slow disk', stuck: 'stuck', links_stall: 'links stall' };

/**
 * @param pictures the nodes' latest pictures, by the nodes' ids; at least one
 * @param preferred the picture to use if several are equally new
 */
export function clusterOf(pictures, preferred) {
  const all = [...pictures.values()];
  const best = all.reduce((chosen, other) => (isNewer(other, chosen) ? other : chosen), preferred);
  const leading = all.find((picture) => picture.node === best.leader && picture.leader === picture.node && picture.term === best.term);
  const commitIndex = leading ? leading.commit_index : Math.max(...all.map((picture) => picture.commit_index));
  const judging = judgingPicture(all) ?? preferred;
  const members = best.members.map((member) => memberOf(member, pictures, leading, judging, commitIndex));
  return {
    name: best.cluster,
    id: best.cluster_id,
    leader: members.find((member) => member.name === best.leader) ?? null,
    term: best.term,
    commitIndex,
    members,
    health: judging.health,
    store: (leading ?? preferred).store ?? all.find((picture) => picture.store)?.store ?? null,
    inSpaces: judging.in_spaces ?? { keys: 0, bytes: 0, complete: true },
    deadLetters: preferred.dead_letters ?? 0,
    seenBy: preferred.node,
    notReadyReason: preferred.ready ? null : preferred.not_ready_reason,
    detours: detoursOf(members),
    differing: differingStates(members.filter((member) => member.status !== 'quarantined')),
  };
}

function isNewer(picture, other) {
  return picture.term > other.term || (picture.term === other.term && picture.leader !== null && other.leader === null);
}

/** The picture with the latest leader's health assessment: the leader's own, or else that of a node that the leader has informed. */
function judgingPicture(all) {
  const judged = all.filter((picture) => picture.health.judged_by);
  const own = (picture) => Number(picture.node === picture.health.judged_by);

  // Only a node itself knows that its certificate is unusable, and that a restart is therefore unsafe.
  const unusable = (picture) => Number(picture.health.certificate_unusable === true);
  return judged.sort((a, b) => b.term - a.term || unusable(b) - unusable(a) || own(b) - own(a))[0];
}

function memberOf(member, pictures, leading, judging, commitIndex) {
  const own = pictures.get(member.id) ?? null;
  const ownLine = own?.members.find((line) => line.id === member.id);

  // Prefer the leader's numbers, which were taken at one moment. Numbers from different nodes are up to a second apart.
  const leadersLine = leading?.members.find((line) => line.id === member.id);
  const applied = (member.id === leading?.node_id ? own.applied_index : leadersLine?.applied_index) ?? own?.applied_index ?? member.applied_index;
  const behind = applied === null || applied === undefined ? null : Math.max(0, commitIndex - applied);
  const judgedLine = judging.members.find((line) => line.id === member.id) ?? member;
  const judgedStatus = (ownLine?.quarantine ?? judgedLine.quarantine) ? 'quarantined' : judgedLine.status;
  const status = own?.stopping ? 'leaving' : judgedStatus;
  return {
    id: member.id,
    name: member.name,
    role: member.role,
    status: own && status === 'failed' ? 'cut off' : (status === 'up' && (faults[judgedLine.handicap] ?? shortcomings[judgedLine.standing])) || status,
    serves: judgedLine.standing === 'serves',
    isUp: status === 'up' || status === 'leaving',
    applied,
    behind,
    isInStep: behind !== null && behind <= toleratedEntries,
    state: ownLine?.state_hash ?? leadersLine?.state_hash ?? member.state_hash,
    version: own?.version ?? member.version,
    akka: ownLine?.akka ?? leadersLine?.akka ?? member.akka,
    address: member.http_address,
    usedBytes: ownLine?.used_bytes ?? leadersLine?.used_bytes ?? member.used_bytes,
    maxBytes: ownLine?.max_bytes ?? leadersLine?.max_bytes ?? member.max_bytes,
    own,
  };
}

/** The broken links, each with the members at its ends and its relay. Both ends report a link, and it is listed once. */
function detoursOf(members) {
  const named = (name) => members.find((member) => member.name === name);
  const reported = members.flatMap((member) => (member.own?.warnings ?? [])
    .flatMap((warning) => warning.detours ?? [])
    .map(({ peer, relay }) => ({ key: `${[member.name, peer].sort()} ${relay}`, ends: [member, named(peer)], relay: named(relay) })));
  return [...new Map(reported.filter(({ ends, relay }) => ends[1] && relay).map((detour) => [detour.key, detour])).values()];
}

/** Members whose states differ at the same log index. Correct replicas never differ. */
function differingStates(members) {
  const byIndex = new Map();
  for (const member of members) {
    const [hash, index] = member.state?.split('@') ?? [];
    if (index !== undefined) {
      const hashes = byIndex.get(index) ?? new Map();
      hashes.set(hash, [...(hashes.get(hash) ?? []), member.name]);
      byIndex.set(index, hashes);
    }
  }

  return [...byIndex.values()].filter((hashes) => hashes.size > 1).flatMap((hashes) => [...hashes.values()].flat());
}
