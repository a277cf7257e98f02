using Akka.Actor;
using Akka.Remote.Transport;
using Google.Protobuf;
using Keva.Node.Base.Network;
using Keva.Node.Dispatch;
using Keva.Node.Platform.Remoting.Framing;
using Keva.Node.Platform.Remoting.Tcp;
using Keva.Node.Remoting;

namespace Keva.Node.Platform.Remoting.Associations;

/// <summary>How an association ended.</summary>
/// <param name="Reason">The reason, for people to read.</param>
/// <param name="IsMalformed">Whether this node ended the association because of malformed input.</param>
/// <param name="IsReleased">Whether Akka closed the association while this node still needed the connection.</param>
internal readonly record struct AssociationEnd(string Reason, bool IsMalformed, bool IsReleased = false);

/// <summary>
/// A connection between two nodes in the form that Akka.Remote uses. Akka writes payloads to it, and receives those of the other node.
/// Outgoing payloads wait in a queue. One loop takes all waiting payloads and passes them to the socket in one call. So under load many
/// payloads share a system call, and on an idle connection each payload is sent at once.
/// </summary>
internal sealed class SocketAssociation : AssociationHandle
{
    private const string ReleaseReason = "Akka.Remote has let go of it";

    private readonly EstablishedSocket connection;
    private readonly PeerCounters counters;
    private readonly int maxPayloadBytes;
    private readonly DisassociateInfo endInfo;
    private readonly SendQueue queue = new();
    private readonly TaskCompletionSource closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private string? closeReason;
    private long unsentBytes;

    /// <param name="connection">Owned by the association from now on.</param>
    /// <param name="counters">Counts the bytes of this connection.</param>
    /// <param name="maxPayloadBytes">The largest payload that this node accepts.</param>
    /// <param name="local">This node's address on the lane.</param>
    /// <param name="remote">The other node's address on the lane.</param>
    /// <param name="endInfo">The reason that is reported to Akka when the connection ends.</param>
    public SocketAssociation(
        EstablishedSocket connection, PeerCounters counters, int maxPayloadBytes, Address local, Address remote, DisassociateInfo endInfo)
        : base(local, remote)
    {
        this.connection = connection;
        this.counters = counters;
        this.maxPayloadBytes = maxPayloadBytes;
        this.endInfo = endInfo;

        // Akka completes this source while an actor handles a message. The read loop must not start inside that actor's handler.
        ReadHandlerSource = new TaskCompletionSource<IHandleEventListener>(TaskCreationOptions.RunContinuationsAsynchronously);
        Ended = RunAsync();
    }

    /// <summary>Completes when Akka.Remote has taken the association. From then on, Akka is notified when the association ends.</summary>
    public Task Taken => ReadHandlerSource.Task;

    /// <summary>Completes when the association has ended and all its resources are released.</summary>
    public Task<AssociationEnd> Ended { get; }

    /// <summary>The number of bytes that wait to be sent.</summary>
    public long UnsentBytes => Interlocked.Read(ref unsentBytes);

    /// <summary>
    /// Accepts every payload, because Akka would store refused payloads without a limit. Callers that send much data must check
    /// <see cref="UnsentBytes"/>.
    /// </summary>
    public override bool Write(ByteString payload)
    {
        Interlocked.Add(ref unsentBytes, payload.Length);
        queue.TryAdd(payload.Memory);
        return true;
    }

    [Obsolete("Akka marks this method as obsolete, and still calls it.")]
    public override void Disassociate() => Release();

    /// <summary>Closes the association because Akka does not need it any more.</summary>
    public void Release() => Close(ReleaseReason);

    /// <summary>
    /// Drops all unsent payloads and closes the association. If it is closed more than once, the first reason is reported.
    /// </summary>
    public void Close(string reason)
    {
        Interlocked.CompareExchange(ref closeReason, reason, comparand: null);
        closed.TrySetResult();
        connection.Channel.Close();
    }

    private async Task<AssociationEnd> RunAsync()
    {
        using var batch = new FrameBatch();
        var reading = ReadAsync();
        var writing = WriteAsync(batch);
        var first = await Task.WhenAny(reading, writing);

        // All users of the pooled buffers must stop before the buffers are returned. If a write hangs, closing the socket ends it.
        queue.Complete();
        closed.TrySetResult();
        connection.Channel.Close();
        await Task.WhenAll(reading, writing);
        connection.Dispose();
        _ = NotifyEndAsync();
        var end = await first;
        return Volatile.Read(ref closeReason) is { } reason
            ? new AssociationEnd(reason, IsMalformed: false, IsReleased: ReferenceEquals(reason, ReleaseReason))
            : end;
    }

    // Akka may take the association after it has already ended. Akka must be notified of the end in that case, too.
    private async Task NotifyEndAsync() => (await ReadHandlerSource.Task).Notify(new Disassociated(endInfo));

    private async Task<AssociationEnd> ReadAsync()
    {
        await Task.WhenAny(ReadHandlerSource.Task, closed.Task);
        if (!ReadHandlerSource.Task.IsCompletedSuccessfully)
        {
            return new AssociationEnd("closed by this node", IsMalformed: false);
        }

        var listener = await ReadHandlerSource.Task;
        var reader = connection.Reader;
        try
        {
            while (true)
            {
                var frame = await reader.ReadAsync(connection.Version, maxPayloadBytes, CancellationToken.None);
                if (frame.IsEnd)
                {
                    return new AssociationEnd($"closed by {connection.Remote.Name}", IsMalformed: false);
                }

                if ((frame.Problem ?? (frame.Type == FrameType.Payload ? null : "a greeting came where it has no place")) is { } problem)
                {
                    return new AssociationEnd(problem, IsMalformed: true);
                }

                counters.Received(FrameHeader.Size + frame.Body.Length);

                // If no more input is buffered, this thread goes on to run the actors that receive the message.
                using (reader.HasMore ? default : Turns.BeginTurn())
                {
                    listener.Notify(new InboundPayload(UnsafeByteOperations.UnsafeWrap(frame.Body)));
                }
            }
        }
        catch (Exception exception) when (ConnectionErrors.IsDisconnect(exception))
        {
            return Lost(exception);
        }
    }

    private async Task<AssociationEnd> WriteAsync(FrameBatch batch)
    {
        try
        {
            while (await queue.WaitAsync())
            {
                var taken = 0L;
                batch.Clear();
                while (!batch.IsFull && queue.TryTake(out var payload))
                {
                    batch.Append(connection.Version, FrameType.Payload, payload);
                    taken += payload.Length;
                }

                await connection.Channel.SendAsync(batch);
                counters.Sent(batch.ByteCount);
                Interlocked.Add(ref unsentBytes, -taken);
            }

            return new AssociationEnd("closed by this node", IsMalformed: false);
        }
        catch (Exception exception) when (ConnectionErrors.IsDisconnect(exception))
        {
            return Lost(exception);
        }
    }

    private AssociationEnd Lost(Exception exception) =>
        new($"connection to {connection.Remote.Name} lost: {ConnectionErrors.Describe(exception)}", IsMalformed: false);
}
