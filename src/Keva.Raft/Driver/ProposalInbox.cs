using Keva.Raft.Messages;

namespace Keva.Raft.Driver;

/// <summary>
/// Collects the proposals that arrive between two flushes of the driver, so that they enter the log as one batch. A proposal is valid in
/// one term only. So if the proposing server applies an entry of a later term without having applied the proposal, that server knows that
/// the proposal will never be applied.
/// </summary>
internal sealed class ProposalInbox
{
    private readonly List<Proposal> proposals = [];
    private readonly List<(ProposalId Id, ProposalRefusal Reason)> refused = [];
    private readonly Dictionary<ProposalId, NodeId> origins = [];
    private readonly SortedSet<NodeId> followers = [];
    private Term term;

    public bool IsEmpty => proposals.Count == 0;

    /// <summary>The term for which all these proposals were made.</summary>
    public Term Term => term;

    /// <param name="proposedFor">Must be equal to <see cref="Term"/>, unless the inbox is empty.</param>
    /// <param name="added">The proposals.</param>
    /// <param name="origin">The follower that forwarded the proposals; <see cref="NodeId.None"/> for this server's own clients.</param>
    public void Add(Term proposedFor, IReadOnlyList<Proposal> added, NodeId origin)
    {
        Invariant.Check(IsEmpty || term == proposedFor, "proposals of two terms are never mixed");
        term = proposedFor;
        proposals.AddRange(added);
        if (!origin.IsNone)
        {
            followers.Add(origin);
            foreach (var proposal in added)
            {
                origins[proposal.Id] = origin;
            }
        }
    }

    /// <summary>Puts the proposal that <paramref name="find"/> returns before all others.</summary>
    public void Prepend(Func<IReadOnlyList<Proposal>, Proposal?> find)
    {
        if (find(proposals) is { } first)
        {
            proposals.Insert(0, first with { IsPreface = true });
        }
    }

    /// <summary>
    /// Passes all proposals to the core. Reports the refused ones to <paramref name="refuse"/>, grouped by origin and reason.
    /// </summary>
    public void ProposeTo(RaftCore core, bool stopping, Action<NodeId, Term, ProposalRefusal, IReadOnlyList<ProposalId>> refuse)
    {
        if (stopping || core.Term != term)
        {
            var reason = stopping ? ProposalRefusal.Stopping : ProposalRefusal.NotLeader;
            refused.AddRange(proposals.Select(proposal => (proposal.Id, reason)));
        }
        else
        {
            core.Propose(proposals, refused);
            foreach (var follower in followers)
            {
                core.TellOfCommit(follower);
            }
        }

        if (refused.Count > 0)
        {
            foreach (var group in refused.GroupBy(item => (Origin: origins.GetValueOrDefault(item.Id), item.Reason)))
            {
                refuse(group.Key.Origin, term, group.Key.Reason, group.Select(item => item.Id).ToArray());
            }
        }

        proposals.Clear();
        refused.Clear();
        origins.Clear();
        followers.Clear();
    }
}
