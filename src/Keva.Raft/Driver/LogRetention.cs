using Keva.Raft.Progress;

namespace Keva.Raft.Driver;

/// <summary>
/// Decides how far a leader trims its log. The leader keeps entries that its checkpoint already covers if followers still need them.
/// Otherwise, a follower that is catching up or receiving a snapshot would need snapshot after snapshot.
/// </summary>
internal sealed class LogRetention(RaftCore core, RaftOptions options)
{
    // An entry takes about this much memory besides its content.
    private const int BytesPerEntry = 160;

    // Maps each follower that has installed a snapshot, but has not caught up with the log yet, to the size of that snapshot.
    private readonly Dictionary<NodeId, long> catchingUp = [];

    /// <summary>This group's part of the node's memory for the log; null for no limits but those in the options.</summary>
    public LogShare? Share { get; set; }

    public void OnSnapshotInstalled(SnapshotSender sending) => catchingUp[sending.Peer] = sending.Bytes;

    /// <summary>Returns the index up to which the log can be trimmed.</summary>
    public LogIndex TrimPoint(LogIndex checkpoint, IReadOnlyCollection<SnapshotSender> sendings)
    {
        var to = core.Log.TrimPoint(checkpoint, options.RetainedLogEntries, Share?.RetainedBytes ?? options.RetainedLogBytes);
        foreach (var id in catchingUp.Keys.Where(id => !IsCatchingUp(id, to)).ToArray())
        {
            catchingUp.Remove(id);
        }

        var maxBytes = Math.Min(options.RetainedLogBytesForFollowers, Share?.MaxBytesForFollowers ?? long.MaxValue);
        if (sendings.Count > 0 || catchingUp.Count > 0)
        {
            // The follower needs all entries since the snapshot's checkpoint, and clients continue writing. If these entries were trimmed,
            // the whole transfer would have been in vain. So keep as much as the node's memory allows.
            maxBytes = Share?.MaxBytesForFollowers
                ?? Math.Max(maxBytes, sendings.Select(sending => sending.Bytes).Concat(catchingUp.Values).Max());
        }

        var forPresent = core.Log.RetainedBytes <= maxBytes ? NeededByFollowers(sendings) : to;
        return core.Followers.Select(follower => TrimPointFor(follower, to)).Append(forPresent).Aggregate(to, LogIndex.Min);
    }

    /// <summary>
    /// Keeps the log for any follower, even a silent one, as long as that log is cheaper than a snapshot. Returns the trim point for it.
    /// </summary>
    private LogIndex TrimPointFor(FollowerStatus follower, LogIndex trimPoint)
    {
        // A new leader has no match index for a follower that has been away since the election. The next index is its best guess.
        if (follower.State == ReplicationState.Snapshot || follower.NextIndex <= core.Log.Start.Index)
        {
            return trimPoint;
        }

        var needed = LogIndex.Max(follower.MatchIndex, core.Log.Start.Index);
        var budget = Share?.MaxBytesForAbsent ?? 0;
        for (var index = needed.Next(); index <= trimPoint && budget >= 0; index = index.Next())
        {
            budget -= core.Log[index].Size + BytesPerEntry;
        }

        return budget >= 0 ? needed : trimPoint;
    }

    private bool IsCatchingUp(NodeId id, LogIndex trimPoint) =>
        core.Followers.FirstOrDefault(follower => follower.Id == id) is { IsActive: true } follower && follower.MatchIndex < trimPoint;

    // Returns the highest index up to which the log can be trimmed without removing an entry that an answering follower needs.
    private LogIndex NeededByFollowers(IReadOnlyCollection<SnapshotSender> sendings)
    {
        var needed = core.Log.LastIndex;
        foreach (var follower in core.Followers)
        {
            var isHere = follower.State == ReplicationState.Replicate || (follower.State == ReplicationState.Probe && follower.IsActive);
            if (isHere && follower.MatchIndex >= core.Log.Start.Index)
            {
                needed = LogIndex.Min(needed, follower.MatchIndex);
            }
        }

        foreach (var sending in sendings)
        {
            needed = LogIndex.Min(needed, sending.LastIndex ?? core.Log.Start.Index);
        }

        return needed;
    }
}

/// <summary>How much of its log a group may keep after a checkpoint.</summary>
/// <param name="RetainedBytes">Replaces <see cref="RaftOptions.RetainedLogBytes"/>.</param>
/// <param name="MaxBytesForFollowers">The most that a leader keeps for followers, even during the transfer of a larger snapshot.</param>
internal readonly record struct LogShare(long RetainedBytes, long MaxBytesForFollowers)
{
    private const long MinRetainedBytes = 4 << 20;

    /// <summary>The size of the group's data, which a snapshot would have to send.</summary>
    public long DataBytes { get; init; }

    public long MaxBytesForAbsent => Math.Min(DataBytes, MaxBytesForFollowers);

    /// <summary>
    /// The groups of a node share its limits equally. A snapshot of small data is cheap, so such data keeps less log, unless the operator
    /// has raised the limit.
    /// </summary>
    public static LogShare Of(long retainedBytes, long bytesForFollowers, int groups, long dataBytes)
    {
        var useful = retainedBytes > RaftOptions.DefaultRetainedLogBytes ? long.MaxValue : Math.Max(MinRetainedBytes / groups, dataBytes);
        return new LogShare(Math.Min(retainedBytes / groups, useful), bytesForFollowers / groups) { DataBytes = dataBytes };
    }
}
