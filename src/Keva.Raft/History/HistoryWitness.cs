using Keva.Raft.Messages;
using Keva.Raft.Progress;
using Keva.Raft.Quorum;

namespace Keva.Raft.History;

/// <summary>The leader's side of a <see cref="HistoryCheck"/>. If two state hashes differ, the majority decides.</summary>
internal sealed class HistoryWitness(RaftState state, ProgressTracker followers)
{
    // A leader that no quorum follows has stepped down after this many election timeouts (§6.2).
    private const int TimeoutsToEstablish = 3;

    private long ticks;

    /// <summary>Whether the states of a majority differ from the leader's state.</summary>
    public bool IsOutvoted => Majority.Count(state.Configuration, id => Disagrees(id)) == VoteResult.Won;

    // A leader that was deposed before its first commit may rightly lack committed entries (figure 3.7). But a first commit cannot be
    // required, because the followers with another history may be the majority.
    private bool IsEstablished =>
        state.Log.TermAt(state.Log.CommitIndex) == state.Term || ticks > TimeoutsToEstablish * state.Options.ElectionTicks;

    public void Tick() => ticks++;

    public void Answer(NodeId from, HistoryProbe probe)
    {
        if (!followers.ByNode.TryGetValue(from, out var progress))
        {
            state.Ignore("the sender is not a member");
            return;
        }

        var match = progress.MatchIndex;
        var acknowledged = new EntryId(match, state.Log.KnownTermAt(match) ?? Term.Zero);
        var isConfirmed = probe.DisputedHash > LogIndex.Zero
            && Majority.Count(state.Configuration, id => id == state.Self || Agrees(id, probe.DisputedHash)) == VoteResult.Won;
        var lacksCommitted = state.Log.Excludes(probe.Committed);
        state.Send(from, new HistoryAnswer(state.Term, probe.Number, acknowledged, lacksCommitted, isConfirmed, IsEstablished)
        {
            Terms = state.Log.Terms.Through(state.Log.LastEntry),
        });
    }

    private bool Agrees(NodeId id, LogIndex since) =>
        followers.ByNode.TryGetValue(id, out var peer) && peer.StateHash.Index >= since && state.StateHashes.Contains(peer.StateHash);

    private bool Disagrees(NodeId id) =>
        followers.ByNode.TryGetValue(id, out var peer) && peer.IsActive && !state.StateHashes.AgreesWith(peer.StateHash);
}
