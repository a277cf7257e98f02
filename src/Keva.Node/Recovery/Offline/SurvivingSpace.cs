using Keva.Raft;

namespace Keva.Node.Recovery.Offline;

/// <summary>A space (a key prefix with a Raft group of its own) as stored in the directory of a stopped node.</summary>
/// <param name="Prefix">The prefix of the space's keys.</param>
/// <param name="Group">
/// The number of the space's Raft group. If a space was deleted and created again, the new one has a higher number.
/// </param>
/// <param name="Replica">The node's replica; null if the node has none, or if the replica had not received all data yet.</param>
internal sealed record SurvivingSpace(string Prefix, uint Group, SurvivingReplica? Replica);

/// <summary>
/// A replica of a space. If several replicas survive, the replica with the most up-to-date log has the most recent data.
/// </summary>
/// <param name="LastEntry">The last entry in the replica's log.</param>
/// <param name="Keys">The number of keys after that entry is applied.</param>
internal sealed record SurvivingReplica(EntryId LastEntry, long Keys);
