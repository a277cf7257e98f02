using Keva.Node.Contracts.Messages;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Transport;

/// <summary>Asks a <see cref="PeerActor"/> to send forwarded requests or answers, as soon as its connection accepts more.</summary>
/// <param name="Backlog">Counts each message until the message is sent or dropped.</param>
internal sealed record EnqueueInOutbox(IReadOnlyList<SendToPeer> Messages, SendBacklog Backlog);

/// <summary>How much one sender has waiting for one peer. The sender must limit this. Any thread may use this class.</summary>
internal sealed class SendBacklog
{
    // The approximate memory that a message needs besides its content.
    private const int BytesPerMessage = 128;

    private long bytes;

    public long Bytes => Interlocked.Read(ref bytes);

    public void Add(RaftMessage message) => Interlocked.Add(ref bytes, SizeOf(message));

    public void Remove(RaftMessage message) => Interlocked.Add(ref bytes, -SizeOf(message));

    private static long SizeOf(RaftMessage message) =>
        BytesPerMessage + (message is ClientAnswer answer ? answer.Content : ((ClientRequest)message).Content).Length;
}

/// <summary>Holds forwarded requests and answers until a connection takes them, because nobody repeats these messages.</summary>
internal sealed class Outbox
{
    private readonly Queue<(SendToPeer Message, SendBacklog Backlog)> waiting = new();

    public bool IsEmpty => waiting.Count == 0;

    public void Add(EnqueueInOutbox batch)
    {
        foreach (var message in batch.Messages)
        {
            waiting.Enqueue((message, batch.Backlog));
        }
    }

    /// <summary>Sends messages in order until the connection is full. Drops those for another node that had the same address.</summary>
    public void SendTo(NodeId peer, IPeerConnection connection)
    {
        while (waiting.TryPeek(out var next) && (next.Message.To != peer || connection.TrySend(next.Message.Group, next.Message.Message)))
        {
            waiting.Dequeue();
            next.Backlog.Remove(next.Message.Message);
        }
    }

    /// <summary>Drops all messages of one type.</summary>
    public void Drop<T>()
        where T : RaftMessage
    {
        for (var left = waiting.Count; left > 0; left--)
        {
            var next = waiting.Dequeue();
            if (next.Message.Message is T)
            {
                next.Backlog.Remove(next.Message.Message);
            }
            else
            {
                waiting.Enqueue(next);
            }
        }
    }
}
