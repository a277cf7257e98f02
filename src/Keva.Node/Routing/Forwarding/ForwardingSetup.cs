using Keva.Node.Contracts;
using Keva.Node.Group.Requests;
using Keva.Node.Health.Fitness;
using Keva.Node.Transport;
using Keva.Raft;

namespace Keva.Node.Routing.Forwarding;

/// <summary>The settings of both ends of forwarding.</summary>
/// <param name="Gateway">The timeouts, and the limit on waiting writes.</param>
/// <param name="ElectionTimeout">A leader that has been silent for this long may have a successor.</param>
/// <param name="Inbound">Receives what this node sends to itself.</param>
internal sealed record ForwardingSetup(
    NodeId Self, GatewayOptions Gateway, TimeSpan ElectionTimeout, TransportSettings Transport, IInboundPeers Inbound, TimeProvider Clock)
{
    // The bytes reserved for the other fields of the message that carries an answer.
    private const int FrameAllowance = 1024;

    /// <summary>Called while a write has waited for a second. The leader may be unable to receive large messages.</summary>
    public required Action OnWriteOverdue { get; init; }

    /// <summary>Watches the responder's progress; null if nothing does.</summary>
    public NodeFitness? Fitness { get; init; }

    /// <summary>The node's counter of revisions.</summary>
    public RevisionClock Revisions { get; init; } = new(Clock);

    public int MaxAnswerBytes => Transport.MaxFrameBytes - FrameAllowance;

    /// <summary>Once this much is queued for a peer's connection, that peer gets no further requests and no long answers.</summary>
    public long MaxBacklogBytes => Transport.SendBufferBytes / 4;

    /// <summary>The monotonic time.</summary>
    public TimeSpan Now() => Clock.GetElapsedTime(0);
}
