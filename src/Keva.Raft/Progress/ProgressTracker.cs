using Keva.Raft.Quorum;

namespace Keva.Raft.Progress;

/// <summary>
/// The servers to which a leader sends its log: the other members of the latest configuration, and any members that the leader has recently
/// removed.
/// </summary>
internal sealed class ProgressTracker(RaftState state)
{
    // Maps each removed member to the number of ticks since its removal was committed. Removed members remain followers until they have
    // learned of their removal.
    private readonly SortedDictionary<NodeId, int> departing = [];

    /// <summary>What the leader knows about each follower.</summary>
    public SortedDictionary<NodeId, PeerProgress> ByNode { get; } = [];

    /// <summary>The content of <see cref="ByNode"/>. Each flush visits all followers, and walking a tree allocates a stack.</summary>
    public KeyValuePair<NodeId, PeerProgress>[] All { get; private set; } = [];

    public bool AnyDeparting => departing.Count > 0;

    /// <summary>
    /// How long a lease may last (§6.4.1). Each follower promises not to help another server become leader for a certain time, and this is
    /// the shortest of those times.
    /// </summary>
    public TimeSpan LeaseTime
    {
        get
        {
            var shortest = state.Options.LeaseTime;
            foreach (var (_, progress) in All)
            {
                shortest = progress.LeaseTime < shortest ? progress.LeaseTime : shortest;
            }

            return shortest;
        }
    }

    /// <summary>Whether every follower has applied the whole log and can write to its disk.</summary>
    public bool AreAllCaughtUp
    {
        get
        {
            foreach (var (_, progress) in All)
            {
                if (!progress.CanPersist || progress.MatchIndex != state.Log.LastIndex || progress.AppliedIndex != state.Log.LastIndex)
                {
                    return false;
                }
            }

            return true;
        }
    }

    /// <summary>Records that clients of <paramref name="follower"/> are waiting for <paramref name="index"/> to be committed.</summary>
    public void AwaitCommit(NodeId follower, LogIndex index)
    {
        if (ByNode.TryGetValue(follower, out var progress))
        {
            progress.AwaitedCommit = LogIndex.Max(progress.AwaitedCommit, index);
            progress.Deferral.Suspend();
        }
    }

    /// <summary>
    /// Adds the members of the latest configuration, and marks the followers that are no longer in that configuration as departing.
    /// </summary>
    public void OnConfigurationChanged()
    {
        foreach (var member in state.Configuration.Members)
        {
            if (member.Id != state.Self)
            {
                ByNode.TryAdd(member.Id, new PeerProgress(state.Log.LastIndex.Next(), state.Options));
                departing.Remove(member.Id);
            }
        }

        All = [.. ByNode];
        foreach (var id in ByNode.Keys)
        {
            if (state.Configuration.Find(id) is null)
            {
                departing.TryAdd(id, 0);
            }
        }
    }

    public void OnAppended(long bytes)
    {
        foreach (var (_, progress) in All)
        {
            progress.Deferral.OnAppended(bytes);
        }
    }

    public void OnCommitted(LogIndex index)
    {
        foreach (var (_, progress) in All)
        {
            progress.Deferral.OnCommitted(isInQuorum: progress.MatchIndex >= index);
        }
    }

    public void OnUnreachable(NodeId peer)
    {
        ByNode.GetValueOrDefault(peer)?.OnUnreachable();

        // The quorum may need another follower now.
        foreach (var (_, progress) in All)
        {
            progress.Deferral.Suspend();
        }
    }

    /// <summary>Whether a follower must get deferred entries or a commit notice at the next tick.</summary>
    public bool AnyAwaitsTick()
    {
        foreach (var (_, progress) in All)
        {
            if (progress.Deferral.HasEntries || progress.CommitSent < LogIndex.Min(state.Log.CommitIndex, progress.MatchIndex))
            {
                return true;
            }
        }

        return false;
    }

    public void Tick()
    {
        foreach (var (_, progress) in All)
        {
            progress.Tick();
        }

        ReleaseDeparted();
    }

    /// <summary>Whether the leader has heard from a quorum within the last election timeout (§6.2).</summary>
    public bool IsQuorumActive =>
        Majority.Count(state.Configuration, id => id == state.Self || (ByNode.TryGetValue(id, out var progress) && progress.IsActive))
            == VoteResult.Won;

    private bool IsLeaving => state.IsStopping || !state.Configuration.IsVoter(state.Self);

    /// <summary>Whether the follower's disk allows a handover. A leader that is leaving also tries a follower with a full disk.</summary>
    public bool HasDiskToLead(PeerProgress progress) => IsLeaving || HasWorkingDisk(progress);

    /// <summary>Of the followers that can lead, returns the one with the most entries, unless it is the last choice.</summary>
    public NodeId? BestSuccessor()
    {
        if (!state.CanPersist && !IsLeaving && !OthersCanElect())
        {
            // The election would depend on a disk that may not store its vote. And without a majority of working disks, no other leader
            // could accept more writes than this one. So this server continues to lead.
            return null;
        }

        NodeId? best = null;
        foreach (var (id, progress) in ByNode)
        {
            if (state.Configuration.IsVoter(id) && progress is { IsActive: true, State: not ReplicationState.Snapshot }
                && HasDiskToLead(progress)
                && (best is null || RankOf(id).CompareTo(RankOf(best.Value)) > 0))
            {
                best = id;
            }
        }

        return best;

        // A new leader counts all followers as active. So a follower that has acknowledged nothing in this term may be dead.
        (bool, bool, bool, long) RankOf(NodeId id) =>
            (ByNode[id].CanPersist, ByNode[id].MatchIndex > LogIndex.Zero, !state.IsLastResort(id), ByNode[id].MatchIndex.Value);
    }

    /// <summary>
    /// Stops replicating to removed members. Each such member first gets the log up to the entry that removed it, so that it knows about
    /// its removal (§4.2.2). But the leader does not wait for ever, because the member may be gone.
    /// </summary>
    private void ReleaseDeparted()
    {
        foreach (var id in departing.Keys.ToArray())
        {
            var progress = ByNode[id];
            var knows = state.IsConfigurationCommitted && progress.CommitSent >= state.Configurations.LatestIndex;
            departing[id] += state.IsConfigurationCommitted ? 1 : 0;
            if (knows || departing[id] > 2 * state.Options.ElectionTicks)
            {
                departing.Remove(id);
                ByNode.Remove(id);
                All = [.. ByNode];
            }
        }
    }

    private bool OthersCanElect() =>
        Majority.Count(state.Configuration, id =>
            id != state.Self && ByNode.TryGetValue(id, out var progress) && progress.IsActive && HasWorkingDisk(progress))
            == VoteResult.Won;

    private bool HasWorkingDisk(PeerProgress progress)
    {
        if (progress.CanPersist)
        {
            // Disks often fill together. If new leaders with full disks assumed the best, they would hand over to each other for ever.
            return state.CanPersist || progress.HasReportedDisk;
        }

        // The follower's reserve has taken entries that this server cannot store.
        var last = state.Log.LastIndex;
        return !state.CanStoreVote && state.Log.DurableIndex < last && progress.MatchIndex == last;
    }
}
