using Akka.Actor;
using Keva.Node.Base.Network;
using Keva.Node.Contracts;
using Keva.Node.Transport.Associations;
using Keva.Node.Transport.Codec;
using Keva.Node.Transport.Links;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Transport.Tcp;

/// <summary>
/// A connection that this node opens. After both sides have exchanged handshakes, Akka.Remote uses the connection to send messages to the
/// peer.
/// </summary>
internal sealed class OutboundConnection : IPeerConnection
{
    // FirstPeerMessage is resent at this interval until Akka takes the connection. Resending is needed because, after an association has
    // ended, Akka drops messages to that address for a while (akka.remote.retry-gate-closed-for).
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(20);

    // An upper bound for the bytes in the send queue that are not Raft's: Akka's handshake, its heartbeats, and each FirstPeerMessage.
    private const int AkkaOverheadBytes = 2048;

    private readonly string address;
    private readonly PeerLane name;
    private readonly AssociationLane lane;
    private readonly PeerHello greeting;
    private readonly PeerNetworkOptions options;
    private readonly LinkMonitor links;
    private readonly PeerTraffic traffic;
    private readonly PeerAddressCache addressCache;
    private readonly Func<Address, IActorRef> findReceiver;
    private readonly IPeerConnectionEvents events;
    private readonly CancellationTokenSource closing = new();

    private string? closeReason;
    private long bytesInAkka;
    private volatile Peer? peer;

    /// <param name="address">The peer's address.</param>
    /// <param name="name">The purpose of the connection.</param>
    /// <param name="lane">The transport through which Akka.Remote takes the connection.</param>
    /// <param name="greeting">This node's greeting.</param>
    /// <param name="options">Limits and timeouts.</param>
    /// <param name="links">Opens the connection, and moves it if its link breaks.</param>
    /// <param name="traffic">Counts the messages that are dropped.</param>
    /// <param name="addressCache">Remembers which node answers at which address.</param>
    /// <param name="findReceiver">Returns the actor that receives messages at another node.</param>
    /// <param name="events">Is notified when the connection opens and when it ends.</param>
    public OutboundConnection(
        string address,
        PeerLane name,
        AssociationLane lane,
        PeerHello greeting,
        PeerNetworkOptions options,
        LinkMonitor links,
        PeerTraffic traffic,
        PeerAddressCache addressCache,
        Func<Address, IActorRef> findReceiver,
        IPeerConnectionEvents events)
    {
        this.address = address;
        this.name = name;
        this.lane = lane;
        this.greeting = greeting;
        this.options = options;
        this.links = links;
        this.traffic = traffic;
        this.addressCache = addressCache;
        this.findReceiver = findReceiver;
        this.events = events;
    }

    public bool TrySend(GroupId group, RaftMessage message)
    {
        if (peer is not { } to)
        {
            return false;
        }

        var encoded = PeerMessageCodec.Encode(message);
        var length = encoded.Length;
        if (length > options.Settings.MaxFrameBytes)
        {
            // With valid settings, a message can be this large only if it contains a value that was stored while the size limits were
            // higher.
            Close(
                $"{address} would refuse a message of {length} bytes: set transport.max-frame-bytes higher on all nodes; "
                + $"it is {options.Settings.MaxFrameBytes}");
            return false;
        }

        // Akka's mailboxes are unbounded, so the messages in them also count towards the limit of the send buffer. If no other Raft message
        // is waiting, a message is sent even if it is larger than the whole send buffer.
        var waiting = Interlocked.Add(ref bytesInAkka, length) + to.Association.UnsentBytes;
        if (waiting > options.Settings.SendBufferBytes && waiting - length > AkkaOverheadBytes)
        {
            OnWritten(length);
            if (message is not (ClientRequest or ClientAnswer))
            {
                // Forwarded requests and answers wait in the peer actor's outbox instead.
                to.Counters.Dropped();
            }

            return false;
        }

        var attaches = encoded.Tail.Length >= Attachments.MinBytes;
        if (attaches || to.Latest?.TryAdd(group, encoded, (int)length) != true)
        {
            var bundle = new OutgoingBundle(greeting.Node, OnWritten) { AttachTo = attaches ? to.Association : null };
            bundle.TryAdd(group, encoded, (int)length);
            to.Latest = !attaches && length < OutgoingBundle.MaxBytes ? bundle : null;
            to.Receiver.Tell(bundle, ActorRefs.NoSender);
        }

        return true;
    }

    public void Close() => Close("closed by this node");

    /// <summary>Closes the connection. If this is called more than once, the first reason is reported.</summary>
    public void Close(string reason)
    {
        Interlocked.CompareExchange(ref closeReason, reason, comparand: null);

        // Not Cancel(): that would run the callbacks of waiting tasks on the caller's thread.
        _ = closing.CancelAsync();
    }

    /// <summary>Opens the connection, uses it until it ends, and reports the end. Never throws.</summary>
    public async Task RunAsync()
    {
        string reason;
        try
        {
            reason = await ConnectAndRunAsync();
        }
        catch (HandshakeException exception)
        {
            reason = exception.Message;
        }
        catch (Exception exception) when (ConnectionErrors.IsDisconnect(exception))
        {
            reason = $"connection to {address} failed: {ConnectionErrors.Describe(exception)}";
        }
        catch (Exception exception)
        {
            // Whatever went wrong, the owner of the connection must learn that it has ended.
            reason = $"internal error in the connection to {address}: {exception}";
        }

        peer = null;
        events.OnClosed(Volatile.Read(ref closeReason) ?? reason);
    }

    private async Task<string> ConnectAndRunAsync()
    {
        var (end, reported) = await ConnectAndRunAsync(known: null);

        // If the peer has restarted and Akka still remembers the peer's previous actor system, Akka closes the connections to the peer. It
        // closes even those that were opened after the restart. So try once more.
        return end.IsReleased && !closing.IsCancellationRequested ? (await ConnectAndRunAsync(reported)).End.Reason : end.Reason;
    }

    /// <param name="known">The peer that answered before; null if no connection has been reported yet.</param>
    private async Task<(AssociationEnd End, PeerHello? Reported)> ConnectAndRunAsync(PeerHello? known)
    {
        var association = await links.OpenAsync(address, name, greeting, connection => Offer(connection, known), closing.Token);
        var remote = association.Remote;
        await using var registration = closing.Token.Register(() => association.Close("closed by this node"));
        var receiver = findReceiver(lane.AddressOf(remote));
        if (!await IsAssociatedAsync(association, receiver))
        {
            association.Close($"{address} was greeted, but nothing can be sent to it");
            return (await association.Ended, known);
        }

        peer = new Peer(association, receiver, traffic.Of(remote.Name));
        if (known is null)
        {
            events.OnConnected(remote);
        }

        return (await association.Ended, remote);
    }

    private SocketAssociation Offer(EstablishedSocket connection, PeerHello? known)
    {
        var remote = connection.Remote;
        if (known is not null && (known.Node, known.Cluster, known.FounderSet) != (remote.Node, remote.Cluster, remote.FounderSet))
        {
            connection.Dispose();
            throw new HandshakeException($"another node answers at {address} now");
        }

        addressCache.Record(remote, address, greeting);
        return lane.Offer(connection);
    }

    /// <summary>
    /// Waits for the end of Akka's handshake. Akka itself would wait for 15 s, and meanwhile hold back the peer's connections to this node.
    /// </summary>
    private async Task<bool> IsAssociatedAsync(SocketAssociation association, IActorRef receiver)
    {
        using var deadline = new CancellationTokenSource(options.Settings.HandshakeTimeout);
        while (!association.Taken.IsCompleted && !association.Ended.IsCompleted && !deadline.IsCancellationRequested)
        {
            receiver.Tell(FirstPeerMessage.Instance, ActorRefs.NoSender);
            await Task.WhenAny(association.Taken, association.Ended, Task.Delay(RetryInterval, deadline.Token));
        }

        await Task.WhenAny(association.Answered, association.Ended, Task.Delay(Timeout.InfiniteTimeSpan, deadline.Token));
        return association.Answered.IsCompleted;
    }

    private void OnWritten(long bytes) => Interlocked.Add(ref bytesInAkka, -bytes);

    private sealed record Peer(SocketAssociation Association, IActorRef Receiver, PeerCounters Counters)
    {
        /// <summary>The bundle that Akka got last, if further messages may be able to join it.</summary>
        public OutgoingBundle? Latest { get; set; }
    }
}
