using Keva.Raft;
using Keva.Raft.Progress;

namespace Keva.Node.Group.Handover;

/// <summary>
/// Notices that a peer answers heartbeats, but not entries or forwarded writes. The cause may be a link or a disk, on either node.
/// </summary>
internal sealed class DeliveryMonitor
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);

    private readonly Dictionary<NodeId, (LogIndex Match, TimeSpan Since)> behind = [];
    private (TimeSpan First, TimeSpan Last)? barriers;

    /// <summary>A follower has asked the leader what became of its forwarded writes. It asks again while a write waits.</summary>
    public void OnBarrierRequested(TimeSpan now) => barriers = (barriers?.First ?? now, now);

    public void OnBarrierSet() => barriers = null;

    /// <param name="followers">Empty if this node does not lead.</param>
    public bool IsOverdue(IEnumerable<FollowerStatus> followers, LogIndex lastIndex, TimeSpan now)
    {
        var waiting = followers
            .Where(one => one is { IsActive: true, CanPersist: true, State: not ReplicationState.Snapshot } && one.MatchIndex < lastIndex)
            .Select(one => (one.Id, one.MatchIndex, Since: StandsStillSince(one) ?? now))
            .ToArray();
        behind.Clear();
        foreach (var (id, match, since) in waiting)
        {
            behind[id] = (match, since);
        }

        barriers = now - barriers?.Last < MaxWait ? barriers : null;
        return now - barriers?.First >= MaxWait || waiting.Any(one => now - one.Since >= MaxWait);
    }

    private TimeSpan? StandsStillSince(FollowerStatus follower) =>
        behind.TryGetValue(follower.Id, out var last) && last.Match == follower.MatchIndex ? last.Since : null;
}
