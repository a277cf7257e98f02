using System.Buffers;
using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Unicode;
using Keva.Client.Json;
using Keva.Client.Routing;
using Keva.Client.Telemetry;

namespace Keva.Client.Requests;

/// <summary>
/// Sets single keys. Writes that arrive while earlier writes still wait for their answers are batched into one transaction. That
/// transaction costs the cluster hardly more than a single write. All writes in a batch get the same revision.
/// </summary>
internal sealed class BatchedWrites
{
    /// <summary>
    /// A write is batched only if its value has at most this many bytes. A larger value would gain little from batching, and would delay
    /// the other writes in the batch.
    /// </summary>
    private const int MaxValueBytes = 16 * 1024;

    private const int MaxBytes = 256 * 1024;

    /// <summary>
    /// After the cluster has refused a transaction, batching is turned off for this long. The cluster refuses a transaction whose keys
    /// belong to different Raft groups (spaces). It also refuses transactions while a member runs a release that does not support them. In
    /// both cases, the next transactions would probably be refused, too. The pause concerns only the batches of one group.
    /// </summary>
    private static readonly TimeSpan RefusalBackoff = TimeSpan.FromSeconds(10);

    private readonly Requester requester;
    private readonly KeyRequests keys;
    private readonly KeyGroup? group;
    private readonly CallBatcher<WaitingWrite> batcher;

    // Requests that end together would otherwise split the waiting calls among them.
    private readonly Lock taking = new();
    private long refused;

    public BatchedWrites(Requester requester, KeyRequests keys, KeyGroup? group)
    {
        this.requester = requester;
        this.keys = keys;
        this.group = group;
        batcher = new CallBatcher<WaitingWrite>(TakeBatch, SendAsync, requester.Clock, group);
    }

    private bool IsPaused => Volatile.Read(ref refused) is not 0 and var since && requester.Clock.GetElapsedTime(since) < RefusalBackoff;

    public Task<long> SetAsync(string key, ReadOnlyMemory<byte> value, TimeSpan? ttl, CancellationToken cancellation)
    {
        // A traced write is sent on its own, because a batched write would not appear in its caller's trace.
        if (value.Length > MaxValueBytes || ClientTelemetry.IsTraced || IsPaused)
        {
            return keys.SetAsync(key, value, ttl, cancellation);
        }

        if (batcher.TryBegin())
        {
            return batcher.EndAfterAsync(keys.SetAsync(key, value, ttl, cancellation));
        }

        var write = new WaitingWrite(
            key, value, ttl is { } time ? RequestText.FormatDuration(time) : null, requester.Clock.GetTimestamp(), cancellation)
        {
            TimeToLive = ttl,
        };
        batcher.Add(write);
        return cancellation.CanBeCanceled ? write.Task.WaitAsync(cancellation) : write.Task;
    }

    private List<WaitingWrite> TakeBatch(ConcurrentQueue<WaitingWrite> waiting)
    {
        var writes = new List<WaitingWrite>(Math.Min(WaitingWrite.MaxBatchSize, waiting.Count));
        var taken = new HashSet<string>(StringComparer.Ordinal);
        List<WaitingWrite>? repeated = null;
        var bytes = 0;
        lock (taking)
        {
            while (writes.Count < WaitingWrite.MaxBatchSize
                && bytes < MaxBytes
                && waiting.TryPeek(out var next)
                && (writes.Count == 0 || next.CanBatchWith(writes[0], requester.Clock))
                && waiting.TryDequeue(out var write))
            {
                if (write.Cancellation.IsCancellationRequested)
                {
                    continue;
                }

                // Put each key into a transaction only once. Otherwise two writes of a key would get the same revision, but only the last
                // value would be stored at that revision.
                if (taken.Add(write.Key))
                {
                    writes.Add(write);
                    bytes += write.Value.Length;
                }
                else
                {
                    (repeated ??= []).Add(write);
                }
            }
        }

        if (repeated is not null)
        {
            SendRepeated(repeated, isBusy: writes.Count >= CallBatcher<WaitingWrite>.BusyCalls);
        }

        return writes;
    }

    /// <summary>
    /// Handles the writes whose keys are in the batch already. A separate request costs the nodes a round of Raft, so a busy application's
    /// write waits for the next batch. Only one write for each key waits, and only once, so a hot key builds no queue.
    /// </summary>
    private void SendRepeated(List<WaitingWrite> repeated, bool isBusy)
    {
        var postponed = new HashSet<string>(StringComparer.Ordinal);
        foreach (var write in repeated)
        {
            if (isBusy && !write.IsPostponed && postponed.Add(write.Key))
            {
                write.IsPostponed = true;
                batcher.Add(write);
            }
            else
            {
                _ = write.CompleteAsync(() => SendSingleAsync(write));
            }
        }
    }

    private Task SendAsync(List<WaitingWrite> writes) => BatchRequest.SendAsync(writes, SendBatchAsync, SendSingleAsync);

    private async Task<long[]> SendBatchAsync(List<WaitingWrite> writes)
    {
        var firstKey = writes[0].Key;
        var request = new NodeRequest("set", HttpMethod.Post, "/v1/storage/txn")
        {
            Key = firstKey,
            Group = group,
            Body = BodyFor(writes, firstKey),
            IsJson = true,
            NeedsIdempotencyKey = true,
            BatchSize = writes.Count,
            Began = writes.Min(static write => write.Began),
            WithoutCancelled = () => RemoveCancelled(writes) ? BodyFor(writes, firstKey) : default,
        };
        try
        {
            var answer = await requester.AskAsync(request, CancellationToken.None).ConfigureAwait(false);
            return [.. Enumerable.Repeat(ParseRevision(answer.Body.Span), writes.Count)];
        }
        catch (KevaException exception) when (BatchRequest.IsRefusal(exception))
        {
            Volatile.Write(ref refused, requester.Clock.GetTimestamp());
            throw;
        }
    }

    /// <summary>Completes the cancelled calls and removes them from the list. Returns whether any calls are left.</summary>
    private static bool RemoveCancelled(List<WaitingWrite> writes)
    {
        writes.RemoveAll(static write => write.Cancellation.IsCancellationRequested && write.TrySetCanceled(write.Cancellation));
        return writes.Count > 0;
    }

    private Task<long> SendSingleAsync(WaitingWrite write) =>
        keys.SetAsync(write.Key, write.Value, write.TimeToLive, write.Cancellation, write.Began);

    private ReadOnlyMemory<byte> BodyFor(List<WaitingWrite> writes, string firstKey)
    {
        var buffer = new ArrayBufferWriter<byte>(64 + writes.Sum(static write => 64 + write.Key.Length + write.Value.Length));
        using var json = new Utf8JsonWriter(buffer, KevaJson.BatchOptions);
        json.WriteStartObject();
        json.WriteStartArray("then"u8);
        if (writes[0].Key != firstKey)
        {
            // The first write was cancelled. But the stored answer to an earlier attempt moves with the first key, and a node looks for
            // that answer in the first key's group. So the retry still begins with that key, and only reads it.
            json.WriteStartObject();
            json.WriteString("cmd"u8, "get"u8);
            json.WriteString("key"u8, firstKey);
            json.WriteEndObject();
        }

        foreach (var write in writes)
        {
            json.WriteStartObject();
            json.WriteString("cmd"u8, "set"u8);
            json.WriteString("key"u8, write.Key);
            if (write.Ttl is not null)
            {
                json.WriteString("ttl"u8, write.Ttl);
            }

            if (Utf8.IsValid(write.Value.Span))
            {
                json.WriteString("val"u8, write.Value.Span);
            }
            else
            {
                json.WriteBase64String("val64"u8, write.Value.Span);
            }

            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
        json.Flush();
        return buffer.WrittenMemory;
    }

    /// <summary>
    /// Reads <c>{"succeeded":true,"revision":9,"results":[…]}</c>. All writes in the transaction have the transaction's revision.
    /// </summary>
    /// <exception cref="JsonException">The body has another form.</exception>
    private static long ParseRevision(ReadOnlySpan<byte> body)
    {
        var json = new Utf8JsonReader(body);
        while (json.Read())
        {
            if (json.TokenType == JsonTokenType.PropertyName
                && json.ValueTextEquals("revision"u8)
                && json.Read()
                && json.TryGetInt64(out var revision))
            {
                return revision;
            }
        }

        throw new JsonException("the revision is missing");
    }

    private sealed class WaitingWrite(string key, ReadOnlyMemory<byte> value, string? ttl, long began, CancellationToken cancellation)
        : WaitingCall<long>(key, began, cancellation)
    {
        public ReadOnlyMemory<byte> Value { get; } = value;

        public string? Ttl { get; } = ttl;

        public TimeSpan? TimeToLive { get; init; }

        public bool IsPostponed { get; set; }
    }
}
