using Keva.Raft.Progress;

namespace Keva.Raft.Driver;

/// <summary>
/// Decides how far a leader trims its log. The leader keeps entries that its checkpoint already covers if followers still need them.
/// Otherwise, a follower that is catching up or receiving a snapshot would need snapshot after snapshot.
/// </summary>
internal sealed class LogForFollowers(RaftCore core, RaftOptions options)
{
    // Maps each follower that has installed a snapshot, but has not caught up with the log yet, to the size of that snapshot.
    private readonly Dictionary<NodeId, long> catchingUp = [];

    /// <summary>This group's part of the node's memory for the log; null for no limits but those in the options.</summary>
    public LogShare? Share { get; set; }

    public void OnSnapshotInstalled(SnapshotSending sending) => catchingUp[sending.Peer] = sending.Bytes;

    /// <summary>Returns the index up to which the log can be trimmed.</summary>
    public LogIndex TrimPoint(LogIndex checkpoint, IReadOnlyCollection<SnapshotSending> sendings)
    {
        var to = core.Log.TrimPoint(checkpoint, options.RetainedLogEntries, Share?.RetainedBytes ?? options.RetainedLogBytes);
        foreach (var id in catchingUp.Keys.Where(id => !IsCatchingUp(id, to)).ToArray())
        {
            catchingUp.Remove(id);
        }

        var most = Math.Min(options.RetainedLogBytesForFollowers, Share?.MaxBytesForFollowers ?? long.MaxValue);
        if (sendings.Count > 0 || catchingUp.Count > 0)
        {
            // The follower needs all entries since the snapshot's checkpoint, and clients go on writing. If these entries were trimmed, the
            // whole transfer would have been in vain. So keep as much as the node's memory allows.
            most = Share?.MaxBytesForFollowers ?? Math.Max(most, sendings.Select(sending => sending.Bytes).Concat(catchingUp.Values).Max());
        }

        return core.Log.RetainedBytes <= most ? LogIndex.Min(to, NeededByFollowers(sendings)) : to;
    }

    private bool IsCatchingUp(NodeId id, LogIndex trimPoint) =>
        core.Followers.FirstOrDefault(follower => follower.Id == id) is { IsActive: true } follower && follower.MatchIndex < trimPoint;

    // Returns the highest index up to which the log can be trimmed without removing an entry that a follower is known to need.
    private LogIndex NeededByFollowers(IReadOnlyCollection<SnapshotSending> sendings)
    {
        var needed = core.Log.LastIndex;
        foreach (var follower in core.Followers)
        {
            // Keep no log for a follower that does not answer, because it may stay away for a long time. It gets a snapshot when it
            // returns.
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
internal readonly record struct LogShare(long RetainedBytes, long MaxBytesForFollowers);
