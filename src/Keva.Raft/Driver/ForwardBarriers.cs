using Keva.Raft.Messages;

namespace Keva.Raft.Driver;

/// <summary>
/// Tracks which forwarded proposals the leader must drop if they still arrive. A proposal can be delayed for a long time, so its sender may
/// give up on it and propose the same command again. Before doing so, the sender asks the leader to drop the original (see
/// <see cref="ForwardBarrier"/>).
/// </summary>
internal sealed class ForwardBarriers
{
    private readonly Dictionary<ulong, ulong> lastOf = [];
    private Term term;

    /// <summary>
    /// Sets a barrier for the current term. From now on, the leader drops the proposal <paramref name="last"/> and all earlier proposals
    /// from the same run of the sender's process (<see cref="ProposalId.Session"/>).
    /// </summary>
    public void Set(Term current, ProposalId last)
    {
        if (term != current)
        {
            // Forget the barriers of the earlier term: proposals for that term are refused anyway.
            lastOf.Clear();
            term = current;
        }

        lastOf[last.Session] = Math.Max(last.Sequence, lastOf.GetValueOrDefault(last.Session));
    }

    /// <summary>Returns the proposals that no barrier of this term blocks.</summary>
    public IReadOnlyList<Proposal> Filter(Term current, IReadOnlyList<Proposal> proposals) =>
        term != current || proposals.All(IsLater) ? proposals : proposals.Where(IsLater).ToArray();

    private bool IsLater(Proposal proposal) => !lastOf.TryGetValue(proposal.Id.Session, out var last) || proposal.Id.Sequence > last;
}
