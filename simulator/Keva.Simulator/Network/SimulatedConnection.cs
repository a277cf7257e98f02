using Keva.Node.Contracts;
using Keva.Node.Transport;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Simulator.World;

namespace Keva.Simulator.Network;

/// <summary>
/// A connection from one node to another. Messages arrive in order until the connection breaks. While the network between the two machines
/// is cut, messages wait, like bytes in the buffers of a real connection. They arrive when the network works again, unless the connection
/// is given up before.
/// </summary>
internal sealed class SimulatedConnection(
    SimulatedNetwork network,
    SimulatedProcess from,
    SimulatedMachine to,
    int port,
    PeerLane lane,
    PeerHello greeting,
    IPeerConnectionEvents events)
    : IPeerConnection
{
    private static readonly TimeSpan PausedPeerRetry = TimeSpan.FromMilliseconds(20);

    private readonly Queue<byte[]> inOrder = new();
    private TimeSpan lastArrival;
    private long unsentBytes;
    private bool isOpen;
    private bool hasSent;
    private bool isEnded;
    private bool isStalled;
    private int stalls;

    public SimulatedProcess From => from;

    public SimulatedMachine To => to;

    /// <summary>The process that has accepted the connection; null before that.</summary>
    public SimulatedProcess? AcceptedBy { get; private set; }

    private SimulatedCluster Cluster => network.Cluster;

    private TransportLimits Limits => Cluster.TransportLimits;

    public void Dial()
    {
        var deadline = Cluster.World.Now + Limits.ConnectTimeout;
        Cluster.After(network.DrawDelay(), () => AttemptConnect(deadline));
    }

    public bool TrySend(GroupId group, RaftMessage message)
    {
        if (!isOpen || isEnded)
        {
            return false;
        }

        if (Cluster.Histories is { } histories)
        {
            Cluster.Guard(() => histories.OnSent(from, AcceptedBy!, group, message));
        }

        if (group == GroupId.Zero)
        {
            Cluster.OnSent(from, AcceptedBy!.Id, message);
        }
        else if (Cluster.ChecksRules && from.ReplicaOf(group) is { } replica)
        {
            Cluster.Guard(() => replica.OnSent(AcceptedBy!.Id, message));
        }

        var plan = network.Plan;
        var isFirst = !hasSent;
        hasSent = true;
        if (network.Random.Chance(isFirst ? plan.FirstLossRate : plan.DropRate))
        {
            return true;
        }

        var frame = WireFrame.Encode(from.Id, group, message);
        if (unsentBytes > 0 && unsentBytes + frame.Length > Limits.SendBufferBytes)
        {
            return false;
        }

        unsentBytes += frame.Length;
        if (network.Random.Chance(plan.CorruptionRate))
        {
            frame[network.Random.Below(frame.Length)] ^= (byte)(1 << network.Random.Below(8));
        }

        // A connection delivers each message at most once. Of all messages, only those about forwarding rely on that, so the others may be
        // duplicated.
        if (message is not (ForwardProposals or ForwardRefused or ClientRequest or ClientAnswer)
            && network.Random.Chance(plan.DuplicateRate))
        {
            ArriveOutOfOrder(frame);
        }

        if (network.Random.Chance(plan.ReorderRate))
        {
            unsentBytes -= frame.Length;
            ArriveOutOfOrder(frame);
        }
        else
        {
            ArriveInOrder(frame);
        }

        return true;
    }

    public void Close() => End("closed by this node", tellAfter: TimeSpan.Zero);

    /// <summary>Breaks the connection, like a pulled cable or a router that restarts.</summary>
    public void Break() => End("the connection was reset", network.DrawDelay());

    public void OnSenderEnded()
    {
        isEnded = true;
        LoseTail();
        network.Remove(this);
    }

    public void OnReceiverEnded()
    {
        if (network.IsBlocked(to, from.Machine))
        {
            // The sender cannot learn of this while the network is cut. The connection looks alive to it until its timeout.
            Cluster.After(Limits.DeadPeerTimeout, () => End("the peer is silent", TimeSpan.Zero));
            return;
        }

        End("closed by the peer", network.DrawDelay());
    }

    /// <summary>The network works again in all directions.</summary>
    public void OnLinkRestored()
    {
        if (AcceptedBy is { IsEnded: true })
        {
            // The other process ended while the network was cut. Its machine does not know this connection and rejects it.
            End("the connection was reset", network.DrawDelay());
            return;
        }

        if (isStalled)
        {
            isStalled = false;
            for (var i = inOrder.Count; i > 0; i--)
            {
                ScheduleArrival();
            }
        }
    }

    public override string ToString() => $"{from}->{to.Name} {lane}";

    private void AttemptConnect(TimeSpan deadline)
    {
        if (isEnded)
        {
            return;
        }

        var isUnreachable = network.IsBlocked(from.Machine, to) || network.IsBlocked(to, from.Machine);
        if (isUnreachable || to.Process is { Host.IsPaused: true })
        {
            // No answer. Try again until the timeout.
            if (Cluster.World.Now >= deadline)
            {
                End($"{to.PeerAddress} did not answer in time", TimeSpan.Zero);
            }
            else
            {
                Cluster.After(PausedPeerRetry, () => AttemptConnect(deadline));
            }
        }
        else if (to.Process is not { } process || to.Port != port)
        {
            End($"connection to {to.PeerAddress} failed: refused", network.DrawDelay());
        }
        else if (process.Inbound.Accept(greeting, out var answer) is { } refusal)
        {
            process.Inbound.OnRejected(from.Name, refusal);
            End($"refused by {to.PeerAddress}: {refusal}", network.DrawDelay());
        }
        else
        {
            AcceptedBy = process;
            Cluster.After(network.DrawDelay(), () => Open(answer));
        }
    }

    private void Open(PeerHello answer)
    {
        if (!isEnded && AcceptedBy is { IsEnded: false })
        {
            isOpen = true;
            events.OnConnected(answer);
        }
    }

    private void ArriveInOrder(byte[] frame)
    {
        inOrder.Enqueue(frame);
        if (!isStalled)
        {
            ScheduleArrival();
        }
    }

    private void ScheduleArrival()
    {
        var delay = network.DrawDelay() + network.DrawRetransmission(from.Machine, to) + network.Distance(from.Machine, to);
        lastArrival = TimeSpan.FromTicks(Math.Max(lastArrival.Ticks, (Cluster.World.Now + delay).Ticks));
        Cluster.After(lastArrival - Cluster.World.Now, Arrive);
    }

    private void Arrive()
    {
        if (isStalled || inOrder.Count == 0)
        {
            return;
        }

        if (network.IsBlocked(from.Machine, to) || network.IsTooLarge(from.Machine, to, inOrder.Peek().Length))
        {
            Stall();
            return;
        }

        var frame = inOrder.Dequeue();
        unsentBytes -= frame.Length;
        Deliver(frame);
    }

    private void Stall()
    {
        isStalled = true;
        var stall = ++stalls;
        Cluster.After(Limits.DeadPeerTimeout, () =>
        {
            if (isStalled && stall == stalls)
            {
                End("the peer is silent", TimeSpan.Zero);
            }
        });
    }

    private void ArriveOutOfOrder(byte[] frame) => Cluster.After(network.DrawDelay() * 3, () => Deliver(frame));

    private void Deliver(byte[] frame)
    {
        if (AcceptedBy is not { IsEnded: false } receiver || network.IsBlocked(from.Machine, to))
        {
            return;
        }

        if (WireFrame.Decode(frame, Limits.MaxFrameBytes, out var group, out var problem) is { } message)
        {
            if (group == GroupId.Zero)
            {
                Cluster.OnArrived(from, receiver, message);
            }

            receiver.Inbound.OnMessage(from.Id, group, message);
            return;
        }

        receiver.Inbound.OnRejected(from.Name, problem);
        Cluster.OnCorrupted(receiver);
        End($"closed by {to.PeerAddress}", network.DrawDelay());
    }

    private void End(string reason, TimeSpan tellAfter)
    {
        if (isEnded)
        {
            return;
        }

        isEnded = true;
        LoseTail();
        network.Remove(this);
        Cluster.After(tellAfter, () =>
        {
            isOpen = false;
            events.OnClosed(reason);
        });
    }

    // When a connection ends, some of the messages on their way still arrive, perhaps late. All messages after them are lost.
    private void LoseTail()
    {
        var arriving = network.Random.Chance(network.Plan.StragglerRate) ? network.Random.Below(inOrder.Count + 1) : 0;
        var at = TimeSpan.Zero;
        foreach (var frame in inOrder.Take(arriving).TakeWhile(frame => !network.IsTooLarge(from.Machine, to, frame.Length)))
        {
            at += network.DrawDelay();
            Cluster.After(at, () => Deliver(frame));
        }

        inOrder.Clear();
    }
}
