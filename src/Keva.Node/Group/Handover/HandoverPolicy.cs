using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Group.Handover;

/// <summary>A voter that answers its leader, and can write to its disk.</summary>
/// <param name="KeepsUp">Whether the voter has acknowledged the latest entries.</param>
internal readonly record struct Successor(NodeId Id, Handicap Handicap, bool KeepsUp, bool IsClockOff = false);

/// <summary>
/// Chooses when a leader with a handicap gives way, and to which voter. Each attempt interrupts writes, so the pause between attempts
/// grows.
/// </summary>
internal sealed class HandoverPolicy(GroupId group)
{
    private const int MaxDoublings = 5;

    private static readonly TimeSpan MinPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ForgetAfter = TimeSpan.FromMinutes(10);

    // A better zone is not urgent. And a node that has just started may not have reported its handicap yet.
    private static readonly TimeSpan MinWaitForZone = TimeSpan.FromSeconds(10);

    private Dictionary<NodeId, TimeSpan> fitterSince = [];
    private Handicap reason;
    private TimeSpan? attemptedAt;
    private int attempts;

    /// <summary>Returns the voter that should take over now; null for none.</summary>
    /// <param name="own">This node's handicap.</param>
    /// <param name="followers">Empty if this node does not lead.</param>
    /// <param name="quorum">How many voters are a majority.</param>
    public NodeId? Next(Handicap own, IReadOnlyList<Successor> followers, int quorum, TimeSpan now)
    {
        if (own != reason || now - attemptedAt >= ForgetAfter)
        {
            reason = own;
            attemptedAt = null;
            attempts = 0;
        }

        // A recovering node gets no leadership, but it is healthy, so it keeps what it has. A faulty node cannot be relied on to vote.
        var othersCanElect = followers.Count(follower => follower.Handicap != Handicap.LinksStall) >= quorum;
        if (followers.Count == 0 || own == Handicap.Recovering || (own >= Handicap.SlowDisk && !othersCanElect))
        {
            fitterSince.Clear();
            return null;
        }

        var fitter = followers.Where(follower => IsFitter(follower, own)).ToArray();
        fitterSince = fitter.ToDictionary(follower => follower.Id, follower => fitterSince.GetValueOrDefault(follower.Id, now));
        var factor = 1 << Math.Min(attempts, MaxDoublings);
        var wait = own == Handicap.OtherZone ? factor * MinWaitForZone : TimeSpan.Zero;
        var best = fitter.Where(follower => now - fitterSince[follower.Id] >= wait)
            .GroupBy(follower => (follower.IsClockOff, follower.Handicap))
            .MinBy(equals => equals.Key)?.ToArray();
        if (best is null || now - attemptedAt < factor * MinPause)
        {
            return null;
        }

        // Different groups choose different voters, and so do repeated attempts.
        attemptedAt = now;
        fitterSince.Clear();
        return best[(group.Value + attempts++) % best.Length].Id;
    }

    private static bool IsFitter(Successor follower, Handicap own) => follower.Handicap < own && own switch
    {
        // No follower can keep up with a leader whose entries do not arrive.
        Handicap.LinksStall => follower.Handicap < Handicap.Stuck,
        Handicap.OtherZone => follower is { KeepsUp: true, IsClockOff: false },
        _ => follower.KeepsUp,
    };
}
