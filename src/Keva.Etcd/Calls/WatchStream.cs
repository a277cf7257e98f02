using System.Collections.Concurrent;
using Google.Protobuf;
using Grpc.Core;
using Keva.Etcd.Wire;
using Keva.Node.Gateway;
using Keva.Node.Watching;
using static Keva.Etcd.Calls.EtcdErrors;

namespace Keva.Etcd.Calls;

/// <summary>
/// The service <c>Watch</c>: one stream with many watches. Each request and each batch of changes takes its turn, so a watch's events
/// follow its creation, and precede any progress beyond them. A client resumes from the last revision that it received. So no message may
/// name a revision below the start of a watch, or below an event that the watch has reported.
/// </summary>
internal sealed class WatchStream : IDisposable
{
    // The id in answers that concern all watches, or a watch that was not created.
    private const long NoWatch = -1;

    private static readonly ByteString FirstKey = ByteString.CopyFrom(0);

    private static readonly Status Interrupted =
        Own(StatusCode.Unavailable, "This node cannot go on with a watch; resume all watches from their last revisions.");

    private readonly EtcdCall call;
    private readonly CallStream<WatchRequest, WatchAnswer> stream;
    private readonly SemaphoreSlim mutex = new(1);
    private readonly Dictionary<long, Watch> watches = [];

    // The watches that have changes to report. Each watch is in here at most once.
    private readonly ConcurrentQueue<Watch> ready = new();
    private readonly StreamSignal signal = new();
    private long nextId;
    private long bufferedBytes;

    private WatchStream(EtcdCall call, CallStream<WatchRequest, WatchAnswer> stream)
    {
        this.call = call;
        this.stream = stream;
    }

    public static async Task ServeAsync(EtcdCall call, CallStream<WatchRequest, WatchAnswer> stream)
    {
        using var self = new WatchStream(call, stream);

        // The watches outlive the end of the client's requests.
        await Task.WhenAll(self.EndOnErrorAsync(self.ReadRequestsAsync), self.EndOnErrorAsync(self.ReportChangesAsync));
    }

    public void Dispose()
    {
        foreach (var watch in watches.Values)
        {
            watch.IsCanceled = true;
            watch.Source.Dispose();
        }

        mutex.Dispose();
    }

    private async Task EndOnErrorAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception exception)
        {
            stream.End(exception is RpcException refusal ? refusal.Status : Interrupted);
            throw;
        }
    }

    private async Task RunLockedAsync(Func<Task> work)
    {
        await mutex.WaitAsync(stream.Ended);
        try
        {
            // After a failed turn, events may be missing. So the stream must end before the next turn can report progress.
            stream.Ended.ThrowIfCancellationRequested();
            await EndOnErrorAsync(work);
            if (bufferedBytes > 0)
            {
                bufferedBytes = 0;
                await stream.FlushAsync();
            }
        }
        finally
        {
            mutex.Release();
        }
    }

    private async Task ReadRequestsAsync()
    {
        await foreach (var request in stream.Requests.WithCancellation(stream.Ended))
        {
            await RunLockedAsync(() => request switch
            {
                { CreateRequest: { } creation } => CreateAsync(creation),
                { CancelRequest.WatchId: var id } => watches.TryGetValue(id, out var watch) ? CancelAsync(watch, 0) : Task.CompletedTask,
                { ProgressRequest: not null } => ReportProgressAsync(),
                _ => throw new RpcException(Invalid("A request of the stream neither creates nor cancels a watch, nor asks for progress.")),
            });
        }
    }

    private async Task CreateAsync(WatchCreation request)
    {
        var keys = RequestMapper.IntervalOf(request.Key.IsEmpty ? FirstKey : request.Key, request.RangeEnd);
        if ((keys.IsEmpty ? "mvcc: watcher range is empty" : Validate(request)) is { } reason)
        {
            await RefuseAsync(reason);
            return;
        }

        long? since = request.StartRevision > 0 ? request.StartRevision - 1 : null;
        var source = await call.Services.Ranges.WatchAsync(keys, since, stream.Ended);
        if (source.Error is { Error: not KevaError.Compacted } failure)
        {
            // Another node may serve the whole stream.
            ThrowIf(StatusOf(failure).StatusCode == StatusCode.Unavailable, StatusOf(failure));
            await RefuseAsync(StatusOf(failure).Detail);
            return;
        }

        var watch = new Watch(IdFor(request), source, new WatchFilter(request, keys, since ?? source.Missed.Revision, source.Floor));
        watches.Add(watch.Id, watch);
        var header = since is null ? call.HeaderAt(watch.Filter.Since) : call.Header();
        await stream.SendAsync(new WatchAnswer { Header = header, WatchId = watch.Id, Created = true });
        if (source.Error is { } compacted)
        {
            // If a space has had the keys in between, the history begins early enough, but only the present is certain.
            await CancelAsync(watch, (compacted.Revision > since ? compacted.Revision.Value : header.Revision) + 1);
            return;
        }

        await ReportAsync(watch, source.Missed);
        source.ClearMissed();
        source.TooSlow.Register(() => Interrupt(watch));
        source.Queue!.Listen(() => OnChanged(watch));
        source.Queue.FinishReading();
        if (source.Changes.Count > 0 || source.Changes.Completion.IsCompleted)
        {
            OnChanged(watch);
        }
    }

    private string? Validate(WatchCreation request)
    {
        if (request.WatchId != 0 && watches.ContainsKey(request.WatchId))
        {
            return "mvcc: duplicate watch ID provided on the WatchStream";
        }

        if (request.WatchId < 0 || request.StartRevision < 0)
        {
            return "keva: watch_id and start_revision cannot be negative.";
        }

        return request.Filters.All(Enum.IsDefined) ? null : "keva: There is no such filter.";
    }

    private long IdFor(WatchCreation request)
    {
        while (request.WatchId == 0 && watches.ContainsKey(nextId))
        {
            nextId++;
        }

        return request.WatchId == 0 ? nextId++ : request.WatchId;
    }

    private Task RefuseAsync(string reason) => stream.SendAsync(
        new WatchAnswer { Header = call.Header(), WatchId = NoWatch, Created = true, Canceled = true, CancelReason = reason });

    /// <param name="firstKnown">The first revision that the client could watch; 0 if the client has asked for the end.</param>
    private Task CancelAsync(Watch watch, long firstKnown)
    {
        watches.Remove(watch.Id);
        watch.IsCanceled = true;
        watch.Source.Dispose();
        return stream.SendAsync(
            new WatchAnswer { Header = call.Header(), WatchId = watch.Id, Canceled = true, CompactRevision = firstKnown });
    }

    /// <summary>Runs outside of the turns, and may outlive the stream.</summary>
    private void OnChanged(Watch watch)
    {
        if (!watch.SetReady(isReady: true))
        {
            ready.Enqueue(watch);
            signal.Set();
        }
    }

    private void Interrupt(Watch watch)
    {
        if (!watch.IsCanceled)
        {
            stream.End(Interrupted);
        }
    }

    // One change may concern many watches of the stream. They share a turn, and their events share the writes to the connection.
    private async Task ReportChangesAsync()
    {
        await using var closing = stream.Ended.Register(signal.Close);
        var report = ReportReadyAsync;
        while (await signal.WaitAsync())
        {
            await RunLockedAsync(report);
        }
    }

    private async Task ReportReadyAsync()
    {
        signal.Reset();
        for (var left = ready.Count; left > 0 && ready.TryDequeue(out var watch); left--)
        {
            watch.SetReady(isReady: false);
            await ReportQueuedAsync(watch, lastRevision: null);
            watch.Source.Queue!.FinishReading();
            if (watch.Source.Changes.Completion.IsCompleted)
            {
                Interrupt(watch);
            }
        }
    }

    private async Task ReportQueuedAsync(Watch watch, long? lastRevision)
    {
        // Later batches wait for the next turn, so that a busy watch does not hold up the others.
        var changes = watch.Source.Changes;
        var left = changes.Count;
        while (left-- > 0 && !watch.IsCanceled && (lastRevision is null || (changes.TryPeek(out var one) && one.Revision <= lastRevision)))
        {
            var next = changes.TryRead(out var read) ? read : throw new RpcException(Interrupted);
            await (next.Changes.Count == 0 && watch.Filter.WantsProgress && next.Revision >= watch.Filter.Since
                ? stream.SendAsync(new WatchAnswer { Header = call.HeaderAt(next.Revision), WatchId = watch.Id })
                : ReportAsync(watch, next));
        }
    }

    private async Task ReportAsync(Watch watch, KeyChanges batch)
    {
        if (watch.Filter.LastIncompleteIn(batch) is > 0 and var incomplete)
        {
            await CancelAsync(watch, incomplete + 1);
            return;
        }

        for (var next = 0; next < batch.Changes.Count;)
        {
            var message = watch.Filter.MessageAt(batch.Changes, next);
            next = message.End;
            if (bufferedBytes + message.Bytes > AnswerBudget.FreeBytes)
            {
                bufferedBytes = 0;
                await SendAsync(watch, batch, message);
            }
            else if (message.Bytes > 0)
            {
                bufferedBytes += message.Bytes;
                await BufferAsync(watch, batch, message);
            }
        }
    }

    private Task SendAsync(Watch watch, KeyChanges batch, WatchMessage message) => call.SendEventsAsync(
        message.Bytes,
        async () =>
        {
            await BufferAsync(watch, batch, message);
            await stream.FlushAsync();
        },
        stream.Ended);

    private Task BufferAsync(Watch watch, KeyChanges batch, WatchMessage message)
    {
        if (stream.BufferEncoded is { } buffer && message.Format is { } format
            && watch.Source.Queue!.EncodeOnce(batch, format, (this, watch.Filter, message), EncodeWithoutId) is { } shared)
        {
            buffer(watch.EncodedId, shared);
            return Task.CompletedTask;
        }

        return stream.BufferAsync(AnswerOf(watch.Id, watch.Filter.EventsOf(batch, message)));
    }

    // Protobuf leaves out a field that is 0.
    private static byte[] EncodeWithoutId(KeyChanges batch, (WatchStream Stream, WatchFilter Filter, WatchMessage Message) first) =>
        first.Stream.AnswerOf(id: 0, first.Filter.EventsOf(batch, first.Message)).ToByteArray();

    // Some clients resume from the revision in the header. So that revision must not be ahead of events that are still to come.
    private WatchAnswer AnswerOf(long id, IEnumerable<WatchEvent> events)
    {
        var answer = new WatchAnswer { WatchId = id, Events = { events } };
        answer.Header = call.HeaderAt(answer.Events[^1].Kv.ModRevision);
        return answer;
    }

    private async Task ReportProgressAsync()
    {
        var (error, _, revision) = await call.Services.Ranges.GetWatchProgressAsync();
        ThrowIf(error);
        foreach (var watch in watches.Values.ToArray())
        {
            await ReportQueuedAsync(watch, revision);
            ThrowIf(!watch.IsCanceled && watch.Source.Changes.Completion.IsCompleted, Interrupted);
        }

        // A client that comes from a node that is further ahead gets no answer, and asks again.
        if (watches.Values.All(watch => watch.Filter.Since <= revision))
        {
            await stream.SendAsync(new WatchAnswer { Header = call.HeaderAt(revision), WatchId = NoWatch });
        }
    }

    private sealed record Watch(long Id, KeyWatch Source, WatchFilter Filter)
    {
        private bool isQueued;

        public byte[] EncodedId { get; } = new WatchAnswer { WatchId = Id }.ToByteArray();

        public bool IsCanceled { get; set; }

        /// <summary>Returns the previous value. Any thread may call this.</summary>
        public bool SetReady(bool isReady) => Interlocked.Exchange(ref isQueued, isReady);
    }
}
