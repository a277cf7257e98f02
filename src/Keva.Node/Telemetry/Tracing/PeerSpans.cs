using System.Diagnostics;
using Keva.Node.Base.Tracing;
using Keva.Node.Contracts;
using Keva.Node.Transport;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Telemetry.Tracing;

/// <summary>
/// Traces the messages to other nodes. The span of an entry ends when the peer has the entry on its disk. The span of a forwarded proposal
/// ends when the proposal has been queued on the connection. Thread-safe.
/// </summary>
internal sealed class PeerSpans(TracedWrites writes)
{
    // A node that is no longer the leader gets no answers to the entries that it sent, so the number of open spans needs a limit.
    private const int MaxOpen = 1_000;

    private readonly Lock gate = new();
    private readonly List<(NodeId Peer, LogIndex Last, List<Activity> Spans)> open = [];
    private int count;

    /// <summary>
    /// Call this before sending a message, and pass the result to <see cref="Sent"/>. The spans must start before the message is sent: if
    /// this thread is preempted, the answer may arrive before <see cref="Sent"/> is called.
    /// </summary>
    public List<Activity>? Begin(PeerHello? peer, RaftMessage message)
    {
        if (writes.IsEmpty || peer is null)
        {
            return null;
        }

        var spans = message switch
        {
            AppendEntriesRequest request => writes.StartFor(request.Entries.Entries, "replicate", ActivityKind.Client),
            ForwardProposals forwarded => writes.StartFor(forwarded.Proposals, "forward", ActivityKind.Client),
            _ => null,
        };
        spans?.ForEach(span => span.SetTag("keva.peer", peer.Name));
        if (spans is not null && message is AppendEntriesRequest sent)
        {
            Track(peer.Node, sent.Previous.Index + sent.Entries.Count, spans);
        }

        return spans;
    }

    public void Sent(RaftMessage message, List<Activity> spans, bool wasSent)
    {
        if (!wasSent)
        {
            EndWhere(entry => entry.Spans == spans, _ => { });
            spans.ForEach(span => span.Fail("the connection accepts no more messages"));
        }
        else if (message is not AppendEntriesRequest)
        {
            spans.ForEach(span => span.Dispose());
        }
    }

    /// <summary>The peer has all entries up to this index on its disk.</summary>
    public void Accepted(NodeId peer, LogIndex match) =>
        EndWhere(entry => entry.Peer == peer && entry.Last <= match, span => span.Dispose());

    /// <summary>Called when the connection to the peer is lost. Any messages in flight may have been lost with it.</summary>
    public void Lost(NodeId peer) => EndWhere(entry => entry.Peer == peer, span => span.Fail("the connection was lost"));

    private void Track(NodeId peer, LogIndex last, List<Activity> spans)
    {
        lock (gate)
        {
            if (open.Count >= MaxOpen)
            {
                open[0].Spans.ForEach(span => span.Fail("no answer came"));
                open.RemoveAt(0);
            }

            open.Add((peer, last, spans));
            Volatile.Write(ref count, open.Count);
        }
    }

    private void EndWhere(Predicate<(NodeId Peer, LogIndex Last, List<Activity> Spans)> predicate, Action<Activity> end)
    {
        if (Volatile.Read(ref count) == 0)
        {
            return;
        }

        lock (gate)
        {
            foreach (var (_, _, spans) in open.FindAll(predicate))
            {
                spans.ForEach(end);
            }

            open.RemoveAll(predicate);
            Volatile.Write(ref count, open.Count);
        }
    }
}

/// <summary>Traces the connections to peers and the messages sent on them.</summary>
internal sealed class TracedPeerNetwork(IPeerNetwork inner, PeerSpans spans) : IPeerNetwork
{
    public void Listen(string host, int port, IInboundPeers inbound) => inner.Listen(host, port, inbound);

    public IPeerConnection Connect(string address, PeerLane lane, PeerHello greeting, IPeerConnectionEvents events)
    {
        var traced = new TracedConnection(events, spans);
        traced.Inner = inner.Connect(address, lane, greeting, traced);
        return traced;
    }

    public ValueTask DisposeAsync() => inner.DisposeAsync();

    private sealed class TracedConnection(IPeerConnectionEvents events, PeerSpans spans) : IPeerConnection, IPeerConnectionEvents
    {
        private volatile PeerHello? peer;

        public IPeerConnection Inner { get; set; } = null!;

        public bool TrySend(GroupId group, RaftMessage message)
        {
            var begun = spans.Begin(peer, message);
            var wasSent = Inner.TrySend(group, message);
            if (begun is not null)
            {
                spans.Sent(message, begun, wasSent);
            }

            return wasSent;
        }

        public void Close() => Inner.Close();

        public void OnConnected(PeerHello remote)
        {
            peer = remote;
            events.OnConnected(remote);
        }

        public void OnClosed(string reason)
        {
            if (peer is { } remote)
            {
                spans.Lost(remote.Node);
            }

            events.OnClosed(reason);
        }
    }
}

/// <summary>Traces the answers of peers.</summary>
internal sealed class TracedInboundPeers(IInboundPeers inner, PeerSpans spans) : IInboundPeers
{
    public string? Accept(PeerHello remote, out PeerHello answer) => inner.Accept(remote, out answer);

    public void OnMessage(NodeId from, GroupId group, RaftMessage message)
    {
        if (message is AppendEntriesAccepted accepted)
        {
            spans.Accepted(from, accepted.MatchIndex);
        }

        inner.OnMessage(from, group, message);
    }

    public void OnRejected(string remoteEndPoint, string reason) => inner.OnRejected(remoteEndPoint, reason);
}
