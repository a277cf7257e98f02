using Keva.Raft.Log;
using Keva.Raft.Messages;

namespace Keva.Raft.Driver;

/// <summary>
/// Holds proposals from this server's clients until they are forwarded to the leader. The driver's next flush sends them, but only if this
/// server's term and vote are durable by then.
/// </summary>
/// <param name="core">The core, which knows the leader.</param>
/// <param name="options">The core's options.</param>
/// <param name="isHardStateDurable">Returns whether the term and vote are durable. If they are, a message is sent without delay.</param>
/// <param name="send">Sends a message once the hard state is durable.</param>
/// <param name="refuse">Tells the clients that their proposals for the given term were refused.</param>
internal sealed class ForwardQueue(
    RaftCore core,
    RaftOptions options,
    Func<bool> isHardStateDurable,
    Action<NodeId, RaftMessage> send,
    Action<Term, IReadOnlyList<ProposalId>> refuse)
{
    /// <summary>
    /// The maximum number of proposals in one message. A receiver refuses a message with too many proposals, even if they are small.
    /// </summary>
    public const int MaxProposals = 10_000;

    private readonly List<Proposal> waiting = [];
    private Term proposalTerm;
    private int ticksWaited;

    public bool IsEmpty => waiting.Count == 0;

    public void Add(Term term, IReadOnlyList<Proposal> proposals)
    {
        if (proposalTerm != term)
        {
            // The waiting proposals were made for an earlier term, and are valid only in that term.
            Refuse();
            proposalTerm = term;
        }

        waiting.AddRange(proposals);
    }

    public void Tick()
    {
        if (waiting.Count > 0 && ++ticksWaited >= options.ElectionTicks)
        {
            Refuse();
        }
    }

    public void Flush()
    {
        if (waiting.Count == 0)
        {
            return;
        }

        if (core.Term != proposalTerm || core.Leader.IsNone || core.Leader == core.Self)
        {
            Refuse();
        }
        else if (isHardStateDurable())
        {
            Send();
        }

        // If the hard state is not durable yet, the proposals stay in this queue, where they time out. If they were sent now, HeldMessages
        // would hold them until the disk catches up, with no time limit. With a slow disk, a proposal could then take effect long after its
        // client has given up, read the key, and written something else.
    }

    private void Refuse()
    {
        if (waiting.Count > 0)
        {
            refuse(proposalTerm, waiting.Select(proposal => proposal.Id).ToArray());
            waiting.Clear();
        }

        ticksWaited = 0;
    }

    private void Send()
    {
        ticksWaited = 0;
        var batch = new List<Proposal>();
        var bytes = 0L;
        foreach (var proposal in waiting)
        {
            if (batch.Count > 0 && (batch.Count == MaxProposals || bytes + proposal.Payload.Length > options.MaxAppendBytes))
            {
                send(core.Leader, new ForwardProposals(proposalTerm, batch));
                batch = [];
                bytes = 0;
            }

            batch.Add(proposal);
            bytes += proposal.Payload.Length + EntryBatchCodec.EntryOverhead;
        }

        send(core.Leader, new ForwardProposals(proposalTerm, batch));
        waiting.Clear();
    }
}
