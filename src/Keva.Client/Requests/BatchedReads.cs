using System.Buffers;
using System.Collections.Concurrent;
using System.Text.Json;
using Keva.Client.Json;
using Keva.Client.Routing;

namespace Keva.Client.Requests;

/// <summary>
/// Reads single keys. Reads that arrive while earlier reads still wait for their answers are batched into one request. That request costs
/// hardly more than a single read. A batched read is still linearizable, because the batch is sent only after every read in it has begun.
/// </summary>
internal sealed class BatchedReads
{
    /// <summary>
    /// The approximate limit on the total size of the values in one batch, in bytes. The client estimates the size of the values from the
    /// last answers. Without this limit, reads of small values would be delayed by large values in the same batch.
    /// </summary>
    private const int MaxBytes = 256 * 1024;

    /// <summary>
    /// The estimate can be wrong by any factor, and an answer in JSON takes several times the memory of its values. So the client does not
    /// read a longer answer, and reads the keys one by one.
    /// </summary>
    private const int MaxAnswerBytes = 2 * 1024 * 1024;

    /// <summary>A request that takes this long may be waiting for a space that has stopped. Other keys must not wait for it.</summary>
    private static readonly TimeSpan StallTimeout = TimeSpan.FromMilliseconds(500);

    private readonly Requester requester;
    private readonly KeyRequests keys;
    private readonly KeyGroup? group;
    private readonly CallBatcher<WaitingRead> batcher;

    // Requests that end together would otherwise split the waiting calls among them.
    private readonly Lock taking = new();
    private int averageBytes = 1;

    public BatchedReads(Requester requester, KeyRequests keys, KeyGroup? group)
    {
        this.requester = requester;
        this.keys = keys;
        this.group = group;
        batcher = new CallBatcher<WaitingRead>(TakeBatch, SendAsync, requester.Clock, group);
    }

    /// <summary>Whether recent values were so large that a batch would gain nothing.</summary>
    private bool AreValuesLarge => Volatile.Read(ref averageBytes) > MaxBytes / 2;

    public Task<KevaEntry?> GetAsync(string key, CancellationToken cancellation)
    {
        if (AreValuesLarge)
        {
            return GetAloneAsync(key, waited: null, cancellation);
        }

        if (batcher.TryBegin())
        {
            return batcher.EndAfterAsync(keys.GetAsync(key, KevaConsistency.Linearizable, cancellation));
        }

        var read = new WaitingRead(this, key, requester.Clock.GetTimestamp(), cancellation);
        return WaitingCall.WaitAsync(requester, batcher, read, read.Result);
    }

    /// <inheritdoc cref="KeyRequests.GetWithLifetimeAsync"/>
    public async Task<KevaEntry?> GetWithLifetimeAsync(string key, CancellationToken cancellation)
    {
        if (batcher.TryBegin())
        {
            return await batcher.EndAfterAsync(keys.GetWithLifetimeAsync(key, cancellation)).ConfigureAwait(false);
        }

        // A batch is a transaction. But the read may have been sent alone after all.
        var entry = await GetAsync(key, cancellation).ConfigureAwait(false);
        return entry is { Lifetime.IsOfSession: null } ? await keys.GetWithLifetimeAsync(key, cancellation).ConfigureAwait(false) : entry;
    }

    private async Task<KevaEntry?> GetAloneAsync(string key, WaitingRead? waited, CancellationToken cancellation)
    {
        var entry = await keys.GetAsync(key, KevaConsistency.Linearizable, cancellation, waited).ConfigureAwait(false);

        // One large value among small ones should hardly change the estimate.
        const int Weight = 16;
        var average = Volatile.Read(ref averageBytes);
        Volatile.Write(ref averageBytes, average + (((entry?.Value.Length ?? 0) - average) / Weight));
        return entry;
    }

    private List<WaitingRead> TakeBatch(ConcurrentQueue<WaitingRead> waiting)
    {
        var fitting = MaxBytes / Math.Max(1, Volatile.Read(ref averageBytes));
        var max = AreValuesLarge ? WaitingCall.MaxBatchSize : Math.Clamp(fitting, 2, WaitingCall.MaxBatchSize);
        var reads = new List<WaitingRead>(Math.Min(max, waiting.Count));
        lock (taking)
        {
            while (reads.Count < max && waiting.TryPeek(out var next))
            {
                if (reads.Count > 0 && !next.CanBatchWith(reads[0], requester))
                {
                    break;
                }

                if (!waiting.TryDequeue(out var read))
                {
                    break;
                }

                if (!read.Cancellation.IsCancellationRequested)
                {
                    reads.Add(read);
                }
            }
        }

        return reads;
    }

    /// <summary>
    /// A batch waits for all its spaces. So if a batch stalls, its reads are sent once more, with one request for each folder. The keys of
    /// a folder are always in the same space. The first answer counts. A batch for one space or part is never divided.
    /// </summary>
    private async Task SendAsync(List<WaitingRead> reads)
    {
        if (AreValuesLarge)
        {
            reads.ForEach(static read => _ = read.SendAloneAsync());
            return;
        }

        var whole = SendOnceAsync(reads);
        var maySpanSpaces = group is null || group.IsMain;
        if (maySpanSpaces && reads.Exists(read => !read.Folder.SequenceEqual(reads[0].Folder)))
        {
            await whole.WaitAsync(StallTimeout, requester.Clock)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var stalled = reads.Where(read => !read.Result.IsCompleted && !read.IsAlone);
            foreach (var folder in stalled.GroupBy(read => $"{read.Folder}", StringComparer.Ordinal))
            {
                _ = SendOnceAsync([.. folder]);
            }
        }

        await whole.ConfigureAwait(false);
    }

    private Task SendOnceAsync(List<WaitingRead> reads) => BatchRequest.SendAsync(reads, SendBatchAsync);

    private async Task SendBatchAsync(List<WaitingRead> reads)
    {
        var request = new NodeRequest("get", HttpMethod.Post, "/v1/storage/txn")
        {
            Key = reads[0].Key,
            Group = group,
            Body = BodyFor(reads),
            IsJson = true,
            IsRead = true,
            BatchSize = reads.Count,
            Calls = reads,
            MaxAnswerBytes = MaxAnswerBytes,
        };
        var answer = await requester.AskAsync(request, CancellationToken.None).ConfigureAwait(false);
        answer.RequireCommandVersion();
        var entries = ReadAnswers(answer.Body.Span, reads);
        Volatile.Write(ref averageBytes, answer.Body.Length / reads.Count);
        for (var i = 0; i < entries.Length; i++)
        {
            reads[i].Complete(entries[i]);
        }
    }

    private static byte[] BodyFor(List<WaitingRead> reads)
    {
        var buffer = new ArrayBufferWriter<byte>(64 + (reads.Count * 48));
        using var json = new Utf8JsonWriter(buffer, KevaJson.BatchOptions);
        json.WriteStartObject();
        json.WriteStartArray("then"u8);
        foreach (var read in reads)
        {
            json.WriteStartObject();
            json.WriteString("cmd"u8, "get"u8);
            json.WriteString("key"u8, read.Key);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
        json.Flush();
        return buffer.WrittenSpan.ToArray();
    }

    /// <summary>
    /// Reads
    /// <c>{"succeeded":true,"revision":9,"results":[{"val":"7","revision":3,"ttl_ms":500},{"error":"…","code":"not_found"}]}</c>.
    /// </summary>
    /// <exception cref="JsonException">The body has another form, or contains fewer results than there are reads.</exception>
    private static KevaEntry?[] ReadAnswers(ReadOnlySpan<byte> body, List<WaitingRead> reads)
    {
        var json = new Utf8JsonReader(body);
        while (json.Read() && !(json.TokenType == JsonTokenType.PropertyName && json.ValueTextEquals("results"u8)))
        {
            // Skip what comes before the results.
        }

        json.Read();
        var entries = new KevaEntry?[reads.Count];
        for (var i = 0; i < entries.Length; i++)
        {
            if (!json.Read() || json.TokenType != JsonTokenType.StartObject)
            {
                throw new JsonException("a result is missing");
            }

            entries[i] = ReadEntry(ref json, reads[i].Key);
        }

        return entries;
    }

    private static KevaEntry? ReadEntry(ref Utf8JsonReader json, string key)
    {
        var value = Array.Empty<byte>();
        var revision = 0L;
        long? timeLeft = null;
        var isOfSession = false;
        while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            var isText = json.ValueTextEquals("val"u8);
            var isBytes = json.ValueTextEquals("val64"u8);
            var isRevision = json.ValueTextEquals("revision"u8);
            var isTimeLeft = json.ValueTextEquals("ttl_ms"u8);
            isOfSession |= json.ValueTextEquals("session"u8);
            json.Read();
            if (isText)
            {
                value = TextBytesConverter.ReadText(ref json);
            }
            else if (isBytes)
            {
                value = json.GetBytesFromBase64();
            }
            else if (isRevision)
            {
                revision = json.GetInt64();
            }
            else if (isTimeLeft)
            {
                timeLeft = json.GetInt64();
            }
        }

        return revision == 0 ? null : new KevaEntry(key, value, revision) { Lifetime = ReportedLifetime.OfResult(timeLeft, isOfSession) };
    }

    private sealed class WaitingRead(BatchedReads owner, string key, long began, CancellationToken cancellation)
        : WaitingCall("get", key, began, cancellation)
    {
        private readonly TaskCompletionSource<KevaEntry?> completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private bool isAlone;

        public Task<KevaEntry?> Result => completion.Task;

        /// <summary>Whether the read has a request of its own.</summary>
        public bool IsAlone => Volatile.Read(ref isAlone);

        /// <summary>The key up to its last slash.</summary>
        public ReadOnlySpan<char> Folder => Key.AsSpan(0, Key.LastIndexOf('/') + 1);

        public void Complete(KevaEntry? entry) => completion.TrySetResult(entry);

        public override void Fail(Exception exception) => Fail(completion, exception);

        public override Task SendAloneAsync()
        {
            // After a stall, a read is in two batches, and both may be refused.
            var wasAlone = Interlocked.Exchange(ref isAlone, true);
            return wasAlone ? Task.CompletedTask : CompleteAsync(completion, owner.GetAloneAsync(Key, this, Cancellation));
        }
    }
}
