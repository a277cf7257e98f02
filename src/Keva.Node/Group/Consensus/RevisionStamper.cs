using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Raft;
using Keva.Raft.Log;
using Keva.Raft.Messages;
using Keva.Store.Commands;

namespace Keva.Node.Group.Consensus;

/// <summary>
/// Gives each batch of a leader its position in the order of all Raft groups. The leader reports that position to the other nodes while it
/// replicates the batch. So a write that begins after the batch's answers gets a higher revision, unless that message is late.
/// </summary>
internal sealed class RevisionStamper(
    RevisionClock clock, IReadOnlyDictionary<NodeId, PeerConnected> connected, Action<NodeId, RaftMessage> send)
{
    /// <summary>A node's counter is lost when the node stops. The end of the log says how far the counter had come.</summary>
    public void Recover(RaftLog log)
    {
        for (var index = log.LastIndex; index > log.Start.Index; index -= 1)
        {
            if (log[index] is { Kind: EntryKind.Command } entry && CommandCodec.ReadAdvance(entry.Payload) is { } advance)
            {
                clock.AdvanceTo(advance.Revision);
                return;
            }
        }
    }

    /// <summary>
    /// Adds the reading to a heartbeat. So the counters do not drift apart while nobody writes, and agree when a second group is founded.
    /// </summary>
    public RaftMessage WithReading(RaftMessage message) => message switch
    {
        HeartbeatRequest heartbeat => heartbeat with { Reading = clock.Now },
        HeartbeatResponse heartbeat => heartbeat with { Reading = clock.Now },
        _ => message,
    };

    /// <summary>Completes an outgoing message.</summary>
    public RaftMessage Complete(RaftMessage message) =>
        message is ForwardProposals forwarded ? WithFloor(forwarded) : WithReading(message);

    /// <summary>The other node may have restarted, or missed a reading.</summary>
    public void OnConnected(PeerConnected peer)
    {
        if (clock.Features.HasGroups)
        {
            Announce(peer, clock.Now);
        }
    }

    /// <summary>Returns the command that must precede the batch; null if it needs none.</summary>
    public Proposal? PrefaceOf(IReadOnlyList<Proposal> batch)
    {
        // A group that is asked for a revision must stop there. Otherwise the groups of an idle cluster would overtake each other for ever.
        if (!clock.StampsWrites || batch.All(static proposal => CommandCodec.ReadAdvance(proposal.Payload) is not null))
        {
            return null;
        }

        var reading = clock.Now;
        if (clock.TakeAnnouncement(reading))
        {
            foreach (var peer in connected.Values)
            {
                Announce(peer, reading);
            }
        }

        return new Proposal(default, new AdvanceCommand(reading).Encode(default)) { MayUseReserve = batch[0].MayUseReserve };
    }

    private ForwardProposals WithFloor(ForwardProposals message) =>
        clock.Floor is > 0 and var floor ? message with { After = floor } : message;

    private void Announce(PeerConnected peer, long reading) => send(peer.Peer, new RevisionReading(reading));
}
