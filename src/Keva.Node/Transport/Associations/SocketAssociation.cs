using System.Buffers.Binary;
using Akka.Actor;
using Akka.Remote.Transport;
using Google.Protobuf;
using Keva.Node.Base.Network;
using Keva.Node.Contracts;
using Keva.Node.Dispatch;
using Keva.Node.Transport.Framing;
using Keva.Node.Transport.Tcp;

namespace Keva.Node.Transport.Associations;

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
/// <remarks>
/// Both nodes acknowledge payloads, so the association can move to another connection. Akka notices only a delay.
/// </remarks>
internal sealed class SocketAssociation : AssociationHandle
{
    private const string ReleaseReason = "Akka.Remote has let go of it";

    // More than the sockets between two nodes can hold. Only a peer that reads and never acknowledges reaches this limit.
    private const long MaxBytesInFlight = 128 * 1024 * 1024;

    private static readonly AssociationEnd ClosedHere = new("closed by this node", IsMalformed: false);

    private readonly LaneLedger ledger = new();
    private readonly PeerCounters counters;
    private readonly int maxPayloadBytes;
    private readonly DisassociateInfo endInfo;
    private readonly SendQueue queue = new();
    private readonly TaskCompletionSource closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource answered = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Protects the change from one connection to the next, and the order of attachments.
    private readonly Lock gate = new();
    private volatile EstablishedSocket connection;
    private TaskCompletionSource? move;
    private EstablishedSocket? successor;
    private volatile bool isLeavingConnection;
    private volatile bool isAcknowledgementDue;
    private long acknowledgedProgress;
    private string? closeReason;
    private long unsentBytes;
    private long sentAttachments;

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
        Remote = connection.Remote;
        LaneId = connection.Purpose.LaneId;

        // Akka completes this source while an actor handles a message. The read loop must not start inside that actor's handler.
        ReadHandlerSource = new TaskCompletionSource<IHandleEventListener>(TaskCreationOptions.RunContinuationsAsynchronously);
        Ended = RunAsync();
    }

    public PeerHello Remote { get; }

    /// <summary>The number by which both nodes know this lane.</summary>
    public ulong LaneId { get; }

    /// <inheritdoc cref="AssociationLane.Attachments"/>
    public Attachments? Attachments { get; init; }

    /// <summary>Completes when Akka.Remote has taken the association. From then on, Akka is notified when the association ends.</summary>
    public Task Taken => ReadHandlerSource.Task;

    /// <summary>Completes with the peer's first payload, which ends Akka's own handshake. Until then, Akka sends no message.</summary>
    public Task Answered => answered.Task;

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
        Enqueue(new OutgoingFrame(payload.Memory));
        return true;
    }

    /// <summary>Sends the tail of an <see cref="AttachedMessage"/>. Call this before Akka writes that message.</summary>
    public AttachmentId Attach(ReadOnlyMemory<byte> tail)
    {
        // The receiver numbers attachments as they arrive.
        lock (gate)
        {
            Enqueue(new OutgoingFrame(tail, FrameType.Attachment));
            return new AttachmentId(LaneId, ++sentAttachments);
        }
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
        lock (gate)
        {
            closed.TrySetResult();
        }

        connection.Channel.Close();
    }

    /// <summary>Call this once in each tick. Unread input may be an acknowledgement, so it shows that this node is the slow one.</summary>
    public int CountStalledTicks() => ledger.Tick() is > 0 and var ticks && !connection.Channel.HasUnreadBytes ? ticks : 0;

    /// <summary>
    /// Sends an acknowledgement if any bytes have arrived since the last call, or wait to be read. So neither a slow link nor a busy
    /// receiver looks like a broken link.
    /// </summary>
    public void AcknowledgeProgress()
    {
        var progress = ledger.Received + connection.Reader.PayloadBytes;
        if (progress != acknowledgedProgress || connection.Channel.HasUnreadBytes)
        {
            acknowledgedProgress = progress;
            Acknowledge();
        }
    }

    /// <summary>
    /// Continues on another connection. Returns false if there is none, or if the association has ended or is already moving.
    /// </summary>
    /// <param name="open">Returns that connection, or null. The peer closes the old connection meanwhile, which ends nothing.</param>
    public async Task<bool> MoveAsync(Func<Task<EstablishedSocket?>> open)
    {
        var attempt = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        EstablishedSocket old;
        lock (gate)
        {
            if (closed.Task.IsCompleted || successor is not null || move is { Task.IsCompleted: false })
            {
                return false;
            }

            (move, old) = (attempt, connection);
        }

        try
        {
            var next = await open();
            if (next is null || !TrySetSuccessor(next))
            {
                next?.Dispose();
                return false;
            }

            old.Channel.Close();
            return true;
        }
        finally
        {
            attempt.SetResult();
        }
    }

    private void Enqueue(OutgoingFrame frame)
    {
        Interlocked.Add(ref unsentBytes, frame.Body.Length);
        queue.TryAdd(frame);
    }

    private bool TrySetSuccessor(EstablishedSocket next)
    {
        lock (gate)
        {
            successor = closed.Task.IsCompleted ? null : next;
            return successor is not null;
        }
    }

    private async Task<AssociationEnd> RunAsync()
    {
        await Task.WhenAny(Taken, closed.Task);
        var end = await UseConnectionAsync(isSuccessor: false);
        while (await TakeSuccessorAsync())
        {
            end = await UseConnectionAsync(isSuccessor: true);
        }

        queue.Complete();
        Attachments?.OnLaneEnded(LaneId);
        if (Volatile.Read(ref closeReason) is { } reason)
        {
            end = new AssociationEnd(reason, IsMalformed: false, IsReleased: ReferenceEquals(reason, ReleaseReason));
        }

        // Akka answers by releasing the association, which must not count as the reason.
        _ = NotifyEndAsync();
        return end;
    }

    private async Task<AssociationEnd> UseConnectionAsync(bool isSuccessor)
    {
        using var current = connection;
        if (closed.Task.IsCompleted)
        {
            return ClosedHere;
        }

        using var batch = new FrameBatch();
        isLeavingConnection = false;
        var writing = WriteAsync(batch, isSuccessor);
        var reading = ReadAsync();
        var first = await Task.WhenAny(reading, writing);

        // All users of the pooled buffers must stop before the buffers are returned. If a write hangs, closing the socket ends it.
        isLeavingConnection = true;
        WakeWriter();
        current.Channel.Close();
        await Task.WhenAll(reading, writing);
        return await first;
    }

    private async Task<bool> TakeSuccessorAsync()
    {
        await Task.WhenAny(Volatile.Read(ref move)?.Task ?? Task.CompletedTask, closed.Task);
        lock (gate)
        {
            if (successor is null)
            {
                closed.TrySetResult();
                return false;
            }

            (connection, successor) = (successor, null);
            return true;
        }
    }

    private void Acknowledge()
    {
        if (!isAcknowledgementDue)
        {
            isAcknowledgementDue = true;
            WakeWriter();
        }
    }

    // Akka's payloads are never empty.
    private void WakeWriter() => queue.TryAdd(default);

    // Akka may take the association after it has already ended. Akka must be notified of the end in that case, too.
    private async Task NotifyEndAsync() => (await ReadHandlerSource.Task).Notify(new Disassociated(endInfo));

    private async Task<AssociationEnd> ReadAsync()
    {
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

                if ((frame.Problem ?? Apply(frame)) is { } problem)
                {
                    return new AssociationEnd(problem, IsMalformed: true);
                }

                counters.Received(FrameHeader.Size + frame.Body.Length);
                if (frame.Type == FrameType.Attachment && IsNew(frame.Body.Length) && !Attachments!.TryAdd(LaneId, frame.Body))
                {
                    // The lane must not move on to another connection: all later attachments would get wrong numbers.
                    Close("too many attachments wait for their messages");
                    return ClosedHere;
                }

                if (frame.Type != FrameType.Payload || !IsNew(frame.Body.Length))
                {
                    continue;
                }

                // If no more input is buffered, this thread goes on to run the actors that receive the message.
                using (reader.HasMore ? default : Turns.BeginTurn())
                {
                    listener.Notify(new InboundPayload(UnsafeByteOperations.UnsafeWrap(frame.Body)));
                }

                answered.TrySetResult();
            }
        }
        catch (Exception exception) when (ConnectionErrors.IsDisconnect(exception))
        {
            return Lost(exception);
        }
    }

    /// <summary>Applies a frame with a count. Returns the problem if the frame is invalid.</summary>
    private string? Apply(FrameResult frame) => frame.Type switch
    {
        FrameType.Payload => null,
        FrameType.Attachment => Attachments is null ? "an attachment came where it has no place" : null,
        _ => ApplyCount(frame),
    };

    private string? ApplyCount(FrameResult frame)
    {
        if (frame.Type is not (FrameType.Acknowledgement or FrameType.Resumption))
        {
            return "a greeting came where it has no place";
        }

        var count = frame.Body.Length == sizeof(long) ? BinaryPrimitives.ReadInt64LittleEndian(frame.Body.Span) : -1;
        var isValid = frame.Type == FrameType.Acknowledgement ? ledger.OnAcknowledged(count) : ledger.OnResumed(count);
        return isValid ? null : "a frame has an impossible count of payloads";
    }

    private bool IsNew(int length)
    {
        var isNew = ledger.OnArrived(length, out var isDue);
        if (isDue)
        {
            Acknowledge();
        }

        return isNew;
    }

    private async Task<AssociationEnd> WriteAsync(FrameBatch batch, bool isSuccessor)
    {
        try
        {
            if (isSuccessor)
            {
                await RepeatUnacknowledgedAsync(batch);
            }

            while (!isLeavingConnection && await queue.WaitAsync())
            {
                if (ledger.KeptBytes > MaxBytesInFlight + maxPayloadBytes)
                {
                    return new AssociationEnd($"{Remote.Name} does not acknowledge what it reads", IsMalformed: true);
                }

                var taken = Fill(batch);
                try
                {
                    await (batch.ByteCount > 0 ? connection.Channel.SendAsync(batch) : ValueTask.CompletedTask);
                    counters.Sent(batch.ByteCount);
                }
                finally
                {
                    Interlocked.Add(ref unsentBytes, -taken);
                }
            }

            return ClosedHere;
        }
        catch (Exception exception) when (ConnectionErrors.IsDisconnect(exception))
        {
            return Lost(exception);
        }
    }

    /// <summary>Returns the number of bytes that were taken from the queue.</summary>
    private long Fill(FrameBatch batch)
    {
        var taken = 0L;
        batch.Clear();
        while (!batch.IsFull && queue.TryTake(out var payload))
        {
            if (!payload.Body.IsEmpty)
            {
                ledger.OnSending(payload);
                batch.Append(connection.Version, payload.Type, payload.Body);
                taken += payload.Body.Length;
            }
        }

        if (isAcknowledgementDue)
        {
            // A full fence: the count must include every payload whose request for an acknowledgement is erased here.
            Interlocked.Exchange(ref isAcknowledgementDue, false);
            AppendCount(batch, FrameType.Acknowledgement, ledger.Received);
        }

        return taken;
    }

    private async Task RepeatUnacknowledgedAsync(FrameBatch batch)
    {
        var (before, payloads) = ledger.Unacknowledged();
        AppendCount(batch, FrameType.Resumption, before);
        AppendCount(batch, FrameType.Acknowledgement, ledger.Received);
        foreach (var payload in payloads)
        {
            if (batch.IsFull)
            {
                await connection.Channel.SendAsync(batch);
                batch.Clear();
            }

            batch.Append(connection.Version, payload.Type, payload.Body);
        }

        await connection.Channel.SendAsync(batch);
    }

    private void AppendCount(FrameBatch batch, FrameType type, long count)
    {
        var body = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(body, count);
        batch.Append(connection.Version, type, body);
    }

    private AssociationEnd Lost(Exception exception) =>
        new($"connection to {connection.Remote.Name} lost: {ConnectionErrors.Describe(exception)}", IsMalformed: false);
}
