using Keva.Node.Contracts;
using Keva.Node.Memory;
using Keva.Node.Watching;
using Keva.Store;

namespace Keva.Tests.Node.Group.Watching;

public sealed class WatchBacklogTests
{
    private const int ValueBytes = 100_000;
    private const int MaxBytes = 10 * ValueBytes;

    private readonly WatchBacklog backlog = new(MaxBytes);
    private long revision;

    [Fact]
    public void The_backlog_counts_a_shared_change_once_and_frees_it_with_the_last_watcher()
    {
        var queues = Enumerable.Range(0, 100).Select(_ => backlog.Open(maxBatches: 10)).ToList();
        var batch = Change(ValueBytes);

        Assert.All(queues, queue => Assert.True(queue.Writer.TryWrite(batch)));

        Assert.InRange(backlog.Bytes, ValueBytes, 1.1 * ValueBytes);
        queues.ForEach(queue => queue.Dispose());
        Assert.Equal((0, 0), (backlog.Bytes, backlog.EndedWatches));
    }

    [Fact]
    public void A_stalled_watcher_is_cancelled_and_an_active_watcher_gets_every_change()
    {
        using var slow = backlog.Open(maxBatches: 1000);
        using var quick = backlog.Open(maxBatches: 1000);
        for (var i = 0; i < 100; i++)
        {
            var batch = Change(ValueBytes);
            slow.Writer.TryWrite(batch);
            Assert.True(quick.Writer.TryWrite(batch));
            Assert.InRange(backlog.Bytes, 0, MaxBytes + (1.1 * ValueBytes));
            Assert.True(quick.Reader.TryRead(out var read));
            Assert.Same(batch, read);
        }

        Assert.Equal((true, false, 1), (slow.TooSlow.IsCancellationRequested, quick.TooSlow.IsCancellationRequested, backlog.EndedWatches));
        Assert.False(slow.Reader.TryRead(out _));
    }

    [Fact]
    public void An_oversized_change_reaches_all_watchers_that_have_caught_up()
    {
        using var one = backlog.Open(maxBatches: 10);
        using var other = backlog.Open(maxBatches: 10);
        var batch = Change(2 * MaxBytes);

        Assert.True(one.Writer.TryWrite(batch) && other.Writer.TryWrite(batch));
        Assert.True(one.Reader.TryRead(out _) && other.Reader.TryRead(out _));
    }

    [Fact]
    public void Watchers_share_one_encoding_for_each_format_which_counts_until_the_last_has_read_it()
    {
        var batch = Change(valueBytes: 10);
        var readers = Deliver(batch, watchers: 10);
        var before = backlog.Bytes;

        var encodings = readers.Select((reader, i) => Encode(reader, batch, i < 5 ? EventFormat.Grpc : EventFormat.ServerSent)).ToList();

        Assert.Equal([5, 5], encodings.GroupBy(bytes => bytes).Select(same => same.Count()));
        Assert.Equal(before + 2000, backlog.Bytes);
        readers.ForEach(reader => reader.FinishReading());
        Assert.Equal(0, backlog.Bytes);
    }

    [Theory]
    [InlineData(1, 10)]
    [InlineData(2, MaxBytes / 2)]
    public void The_backlog_keeps_no_encoding_for_a_lone_watcher_or_when_memory_is_short(int watchers, int valueBytes)
    {
        var batch = Change(valueBytes);

        Assert.Null(Encode(Deliver(batch, watchers)[0], batch, EventFormat.Grpc));
    }

    [Fact]
    public void A_listener_hears_of_each_batch_and_of_the_end()
    {
        using var queue = backlog.Open(maxBatches: 10);
        var heard = new List<(int, bool)>();
        ((IWatchQueue)queue.Reader).Listen(() => heard.Add((queue.Reader.Count, queue.Reader.Completion.IsCompleted)));

        queue.Writer.TryWrite(Change(valueBytes: 10));
        queue.Reader.TryRead(out _);
        queue.Writer.TryComplete();

        Assert.Equal([(1, false), (0, true)], heard);
    }

    [Fact]
    public async Task A_full_queue_takes_no_batch_and_ends_only_after_the_last_one_is_read()
    {
        using var queue = backlog.Open(maxBatches: 2);
        var waiting = queue.Reader.WaitToReadAsync();

        Assert.Equal([true, true, false], Enumerable.Range(0, 3).Select(_ => queue.Writer.TryWrite(Change(valueBytes: 10))).ToList());
        queue.Writer.TryComplete();

        Assert.True(await waiting);
        Assert.False(queue.Reader.Completion.IsCompleted);
        Assert.Equal([1, 2], await queue.Reader.ReadAllAsync().Select(batch => batch.Revision).ToListAsync());
        Assert.Equal(0, backlog.Bytes);
    }

    private static byte[]? Encode(IWatchQueue reader, KeyChanges batch, EventFormat format) =>
        reader.EncodeOnce(batch, format, 1000, static (_, length) => new byte[length]);

    private List<IWatchQueue> Deliver(KeyChanges batch, int watchers)
    {
        var queues = Enumerable.Range(0, watchers).Select(_ => backlog.Open(maxBatches: 10)).ToList();
        Assert.All(queues, queue => Assert.True(queue.Writer.TryWrite(batch) && queue.Reader.TryRead(out _)));
        return queues.ConvertAll(queue => (IWatchQueue)queue.Reader);
    }

    private KeyChanges Change(int valueBytes)
    {
        revision++;
        var record = KeyValueRecord.Create(new RecordView("key"u8, new byte[valueBytes], 1, revision, revision));
        return new KeyChanges([new KeyChange(KeyChangeKind.Set, revision, record)], revision);
    }
}
