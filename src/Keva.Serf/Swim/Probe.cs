using Keva.Serf.Wire;

namespace Keva.Serf.Swim;

/// <summary>The objects that a probe uses.</summary>
internal sealed record ProbeContext(
    GossipTiming Timing,
    TimerQueue Timers,
    NodeTable Nodes,
    NodeStates States,
    Awareness Awareness,
    AckWaiters Waiters,
    PacketSender Sender,
    StreamTable Streams,
    IMemberlistListener Listener);

/// <summary>
/// A single probe of one node. When it ends, the probe reports by how much this node's health score (<see cref="Awareness"/>) should
/// change.
/// </summary>
internal sealed class Probe(ProbeContext context, NodeRecord node, Action<int> onFinished) : IAckWaiter
{
    private readonly TimeSpan began = context.Timers.Now;
    private readonly TimeSpan duration = context.Awareness.Scale(context.Timing.ProbeInterval);
    private uint sequenceNumber;
    private ScheduledTimer? timer;
    private bool isDirect = true;
    private bool streamAnswered;
    private int nacksExpected;
    private int nacks;

    /// <summary>Whether the target answered neither this node's ping nor the indirect pings through other nodes.</summary>
    public bool HasFailed { get; private set; }

    public void Start()
    {
        sequenceNumber = context.Waiters.Add(this);
        var ping = MakePing();
        if (node.State == NodeState.Alive)
        {
            context.Sender.Send(node.EndPoint, ping);
        }
        else
        {
            // Also tell the node that it is a suspect, so that it can refute the suspicion.
            var suspect = new Suspect(node.Incarnation, node.Name, context.States.Self.Name);
            context.Sender.SendOnly(node.EndPoint, node.Version.ProtocolMax >= VersionVector.FirstWithChecksum, ping, suspect);
        }

        timer = context.Timers.Schedule(context.Timing.ProbeTimeout, OnTimeout);
    }

    public void OnAck(AckResponse ack)
    {
        if (isDirect)
        {
            context.Listener.OnPinged(node, context.Timers.Now - began, ack.Payload);
        }

        End(awarenessDelta: -1);
    }

    public void OnNack() => nacks++;

    private Ping MakePing()
    {
        var self = context.States.Self;
        return new Ping(sequenceNumber, node.Name, self.Address, self.Port, self.Name);
    }

    private void OnTimeout()
    {
        if (WasPaused(timer!.Due))
        {
            End(awarenessDelta: 1);
            return;
        }

        isDirect = false;
        ProbeIndirectly();
        if (node.Version.ProtocolMax >= VersionVector.FirstWithStreamPing)
        {
            context.Streams.Open(node.EndPoint, MakePing(), OnStreamAnswer, duration - (context.Timers.Now - began));
        }

        var remaining = duration - (context.Timers.Now - began);
        timer = context.Timers.Schedule(remaining > TimeSpan.Zero ? remaining : TimeSpan.Zero, OnDeadline);
    }

    private void ProbeIndirectly()
    {
        var self = context.States.Self;
        var peers = context.Nodes.Pick(
            context.Timing.IndirectChecks, peer => peer != self && peer != node && peer.State == NodeState.Alive);
        foreach (var peer in peers)
        {
            var wantsNack = peer.Version.ProtocolMax >= VersionVector.FirstWithNack;
            nacksExpected += wantsNack ? 1 : 0;
            context.Sender.Send(
                peer.EndPoint,
                new IndirectPing(sequenceNumber, node.Address, node.Port, node.Name, wantsNack, self.Address, self.Port, self.Name));
        }
    }

    private void OnStreamAnswer(MemberlistMessage? answer, string? failure) =>
        streamAnswered = answer is AckResponse ack && ack.SequenceNumber == sequenceNumber;

    private void OnDeadline()
    {
        if (streamAnswered)
        {
            // The node has answered over TCP, so it is alive, although datagrams do not get through.
            End(awarenessDelta: -1);
            return;
        }

        HasFailed = true;

        var isInDoubt = WasPaused(timer!.Due);

        // The nodes that were asked for an indirect ping send a nack if their ping fails. If those nacks are missing, too, this node itself
        // may have lost its connection, so its health score gets worse (Lifeguard, section on the local health multiplier).
        End(nacksExpected > 0 ? Math.Max(0, nacksExpected - nacks) : 1);
        if (!isInDoubt)
        {
            context.States.OnSuspect(new Suspect(node.Incarnation, node.Name, context.States.Self.Name));
        }
    }

    /// <summary>
    /// Whether a timer has fired more than one probe timeout late, which shows that this process was paused. In that case, a missing answer
    /// says nothing about the other node.
    /// </summary>
    private bool WasPaused(TimeSpan due) => context.Timers.Now - due > context.Timing.ProbeTimeout;

    private void End(int awarenessDelta)
    {
        timer?.Cancel();
        context.Waiters.Remove(sequenceNumber);
        onFinished(awarenessDelta);
    }
}
