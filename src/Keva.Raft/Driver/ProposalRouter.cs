using Keva.Raft.Messages;
using Keva.Raft.Roles;

namespace Keva.Raft.Driver;

/// <summary>Appends proposals to the log if this server leads. Otherwise forwards them to the leader, or refuses them.</summary>
/// <param name="prefaceOf">See <see cref="DriverCallbacks.PrefaceOf"/>.</param>
internal sealed class ProposalRouter(
    RaftCore core, RaftOptions options, PersistQueue writes, IClientPort clients, Func<IReadOnlyList<Proposal>, Proposal?> prefaceOf)
{
    private readonly ProposalInbox inbox = new();
    private readonly ForwardBarriers barriers = new();

    private readonly ForwardQueue forwards = new(
        core,
        options,
        () => writes.IsHardStateDurable(core.HardState),
        writes.SendWhenHardStateIsDurable,
        (term, proposals) => clients.ProposalsRefused(term, proposals, ProposalRefusal.NotLeader));

    /// <summary>Whether no proposal waits to be forwarded.</summary>
    public bool IsIdle => forwards.IsEmpty;

    private bool IsLeader => core.Role == RoleKind.Leader;

    public void Tick() => forwards.Tick();

    public void Flush()
    {
        ProposeFromInbox();
        forwards.Flush();
    }

    public void Propose(Term term, IReadOnlyList<Proposal> proposals)
    {
        if (term != core.Term || core.Leader.IsNone || (core.IsStopping && IsLeader))
        {
            var reason = core.IsStopping && IsLeader ? ProposalRefusal.Stopping : ProposalRefusal.NotLeader;
            clients.ProposalsRefused(term, proposals.Select(proposal => proposal.Id).ToArray(), reason);
        }
        else if (IsLeader)
        {
            DrainInboxOfOtherTerm(term);
            inbox.Add(term, proposals, NodeId.None);
        }
        else
        {
            forwards.Add(term, proposals);
        }
    }

    public void OnForwarded(NodeId from, ForwardProposals forwarded)
    {
        if (IsLeader && forwarded.Term == core.Term)
        {
            DrainInboxOfOtherTerm(core.Term);
            inbox.Add(core.Term, barriers.Filter(core.Term, forwarded.Proposals), from);
        }
        else
        {
            Refuse(from, forwarded.Term, ProposalRefusal.NotLeader, forwarded.Proposals.Select(proposal => proposal.Id).ToArray());
        }
    }

    public void SetBarrier(NodeId from, ProposalId last)
    {
        // The proposals that have arrived so far are appended to the log before the barrier takes effect.
        ProposeFromInbox();
        barriers.Set(core.Term, last);
        core.TellOfCommit(from);
        writes.SendWhenHardStateIsDurable(from, new ForwardBarrierSet(core.Term, last, core.Log.LastIndex));
    }

    public void ProposeFromInbox()
    {
        if (!inbox.IsEmpty)
        {
            inbox.Prepend(prefaceOf);
            inbox.ProposeTo(core, core.IsStopping, Refuse);
        }
    }

    // The term may have changed since the last flush. The inbox holds proposals for one term only, so empty it first. Any proposals for the
    // earlier term are refused in the process.
    private void DrainInboxOfOtherTerm(Term term)
    {
        if (inbox.Term != term)
        {
            ProposeFromInbox();
        }
    }

    private void Refuse(NodeId origin, Term proposedFor, ProposalRefusal reason, IReadOnlyList<ProposalId> proposals)
    {
        if (origin.IsNone)
        {
            clients.ProposalsRefused(proposedFor, proposals, reason);
        }
        else
        {
            foreach (var chunk in proposals.Chunk(ForwardQueue.MaxProposals))
            {
                writes.SendWhenHardStateIsDurable(origin, new ForwardRefused(core.Term, proposedFor, chunk, reason));
            }
        }
    }
}
