using System.Globalization;
using Google.Protobuf;
using Keva.Etcd.Wire;
using Keva.Node.Gateway;
using Keva.Node.Hosting;
using Keva.Node.Memory.Usage;
using Keva.Node.Services;
using Keva.Node.Services.Usage;
using Keva.Store.Ranges;
using static Keva.Etcd.Calls.EtcdErrors;

namespace Keva.Etcd.Calls;

/// <summary>One call of a client, over gRPC or JSON: its rights, and its share of the node's memory.</summary>
/// <param name="cost">How many bytes of memory the encoding needs for each byte of a message.</param>
/// <param name="abort">Ends the call without an answer.</param>
internal sealed class EtcdCall(FrontSetup node, RequestMeter meter, AnswerBudget budget, int cost, Action abort) : IDisposable
{
    private const long TypicalAnswerBytes = 1 << 20;
    private const int AnswerGrowth = 8;
    private const long MinBytesPerSecond = 1 << 20;

    // Protobuf's messages and .NET's strings end at 2 GiB.
    private const long MaxEncodedBytes = 1 << 30;

    // An answer that is sent in chunks only refers to the store's records. But it keeps replaced records alive, so it
    // counts with this fraction of its size.
    private const int ShareOfReferences = 4;

    private static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(1);

    private long requestBytes;
    private Caller? requestHolder;
    private long answerBytes;
    private bool isChunked;
    private ITimer? stall;

    public FrontSetup Node => node;

    public RequestMeter Meter => meter;

    /// <summary>The services with the rights of the call. They have all rights if the cluster or the method needs no token.</summary>
    public NodeServices Services { get; set; } = node.Services;

    /// <summary>Whether the call has turned out to be a read.</summary>
    public bool OnlyReads { get; set; }

    /// <summary>The size of the request, and of the records in its answer.</summary>
    public long Bytes { get; private set; }

    /// <summary>Whether the call must last until the client has read the answer.</summary>
    public bool HasLongAnswer => answerBytes > 0;

    /// <summary>Whether the protocol can send <see cref="RemainingChunks"/>.</summary>
    public bool SendsChunks { get; init; }

    /// <summary>The rest of the answer. Each chunk is built only while it is sent. The sender reads the sequence twice.</summary>
    public IEnumerable<IMessage>? RemainingChunks { get; set; }

    /// <summary>Cancelled when a call that waits must end.</summary>
    public CancellationToken Ended { get; set; }

    /// <summary>Whether the call has ended because its client has left, or its deadline has passed.</summary>
    public Func<bool> IsAbandoned { get; set; } = static () => false;

    private long LargestRecord => (long)node.Http.MaxKeyBytes + node.Http.MaxValueBytes + RangeSelection.BytesPerRecord;

    public Header HeaderAt(long revision)
    {
        var view = node.Services.View;
        return new Header
        {
            ClusterId = ulong.Parse(view.ClusterId ?? "0", NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture),
            MemberId = view.Self.Value,
            Revision = revision,
            RaftTerm = view.Term.Value,
        };
    }

    /// <summary>The header of an answer that reads no keys.</summary>
    public Header Header() => HeaderAt(node.Statistics.Revision);

    /// <summary>Counts a request that has grown to this size.</summary>
    public void ReserveRequest(long bytes)
    {
        Bytes = bytes;
        if (bytes > AnswerBudget.FreeBytes)
        {
            var held = Math.Max(requestBytes, Math.Min(bytes * cost, node.Http.Settings.MaxQueuedBytes));
            ThrowIf(!node.RequestBytes.TryTake(requestHolder ??= meter.Caller, held - requestBytes), Busy);
            requestBytes = held;
            stall ??= AbortIfStalled();
        }
    }

    /// <summary>Call this once the requests of a stream are read, because a stream may last for days.</summary>
    public void ReleaseRequest()
    {
        stall?.Dispose();
        node.RequestBytes.GiveBack(requestHolder ?? meter.Caller, requestBytes);
        stall = null;
        requestBytes = 0;
    }

    /// <summary>
    /// Runs a transaction with memory reserved for a usual answer. If the answer is larger, the store has changed nothing, so the call
    /// reserves more and tries again.
    /// </summary>
    /// <param name="inChunks">Whether the caller sends a long answer as <see cref="RemainingChunks"/>.</param>
    public async ValueTask<(Header Header, RangeResult Result)> RunAsync(
        RangeTransaction transaction, bool isSerializable = false, bool inChunks = false)
    {
        isChunked = inChunks;
        var fitting = inChunks ? budget.MaxBytes * ShareOfReferences : budget.MaxBytes / cost;
        var max = Math.Max(Math.Min(fitting, MaxEncodedBytes / cost), LargestRecord);
        var hasHeadroom = budget.Answers.Taken + (TypicalAnswerBytes * cost) <= budget.MaxBytes / 4;
        var capacity = hasHeadroom && TryReserveAnswer(TypicalAnswerBytes) ? TypicalAnswerBytes : AnswerBudget.FreeBytes;
        var consistency = isSerializable ? ReadConsistency.Stale : ReadConsistency.Linearizable;
        while (true)
        {
            var (error, result, revision) = await Services.Ranges.RunAsync(transaction with { MaxAnswerBytes = capacity }, consistency);
            if (result?.Refusal != RangeRefusal.AnswerTooLarge || capacity >= max)
            {
                TryReserveAnswer(result?.AnswerBytes ?? 0);
                Bytes += result?.AnswerBytes ?? 0;
                ThrowIf(result?.Refusal == RangeRefusal.FutureRevision, FutureRevision);
                ThrowIf(error);
                stall ??= HasLongAnswer ? AbortIfStalled() : null;
                return (HeaderAt(revision), result!);
            }

            capacity = ReserveMoreThan(capacity, Math.Min(capacity * AnswerGrowth, max));
        }
    }

    /// <summary>Counts an answer that the store has not built.</summary>
    public void ReserveAnswer(long bytes)
    {
        ThrowIf(!TryReserveAnswer(bytes), Busy);
        stall ??= HasLongAnswer ? AbortIfStalled() : null;
    }

    /// <summary>
    /// Sends events of this size as soon as the node has memory for them. If the client is slow while other streams wait for that memory,
    /// the call ends, and the client resumes its watches.
    /// </summary>
    public async Task SendEventsAsync(long bytes, Func<Task> send, CancellationToken cancellation)
    {
        using var capacity = bytes > AnswerBudget.FreeBytes ? await budget.WaitForEventsAsync(bytes * cost, cancellation) : null;
        var sending = send();
        var allowed = TimeSpan.FromSeconds(1 + (bytes / MinBytesPerSecond));
        while (capacity is not null && !sending.IsCompleted)
        {
            await sending.WaitAsync(allowed, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!sending.IsCompleted && budget.AreEventsWaiting)
            {
                abort();
            }
        }

        await sending;
    }

    public void Dispose() => ReleaseAll();

    /// <summary>Call this before a long wait.</summary>
    public void ReleaseAll()
    {
        ReleaseRequest();
        TryReserveAnswer(0);
    }

    private ITimer AbortIfStalled() => TimeProvider.System.CreateTimer(_ => abort(), state: null, StallTimeout, Timeout.InfiniteTimeSpan);

    private long ReserveMoreThan(long capacity, long wanted)
    {
        for (; !TryReserveAnswer(wanted); wanted -= wanted / 4)
        {
            ThrowIf(wanted - (wanted / 4) <= capacity, Busy);
        }

        return wanted;
    }

    private bool TryReserveAnswer(long bytes)
    {
        var needed = isChunked ? Math.Min(bytes * cost, (LargestRecord * cost) + (bytes / ShareOfReferences)) : bytes * cost;
        var held = bytes <= AnswerBudget.FreeBytes ? 0 : Math.Min(needed, budget.MaxBytes);
        if (held < answerBytes)
        {
            budget.Answers.GiveBack(answerBytes - held);
        }
        else if (held > answerBytes && !budget.Answers.TryTake(held - answerBytes))
        {
            return false;
        }

        answerBytes = held;
        return true;
    }
}
