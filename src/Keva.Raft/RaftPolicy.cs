namespace Keva.Raft;

/// <summary>What a leader asks the owner of its <see cref="RaftCore"/>.</summary>
/// <param name="IsLastResort">Says whether a follower should take over the leadership only if no other follower can.</param>
/// <param name="HoldsReads">Says whether the leader must not confirm reads yet, because its state machine first needs more entries.</param>
internal sealed record RaftPolicy(Func<NodeId, bool> IsLastResort, Func<bool> HoldsReads);
