using System.Text;
using Keva.Api;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Telemetry.Instruments;

namespace Keva.Node.Services.Queues;

/// <summary>
/// Counts the jobs of the queues in the background, so that a scrape never waits for a Raft group. The lists are stale reads, which need no
/// leader. A queue that cannot be counted is left out, because an old number would keep an alert firing.
/// </summary>
internal sealed class QueueCensus(IKeyStore store, TimeProvider clock)
{
    public const int MaxQueues = 100;

    // The pause is this many times as long as the last count, within the two limits below.
    private const int PauseFactor = 20;

    private static readonly TimeSpan MinPause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ListTimeout = TimeSpan.FromSeconds(2);
    private static readonly byte[] Root = Encoding.UTF8.GetBytes(QueueCounter.Root);

    private volatile QueueMeasurements latest = QueueMeasurements.None;

    public QueueMeasurements Latest => latest;

    public async Task RunAsync(CancellationToken stop)
    {
        var pause = MinPause;
        while (true)
        {
            await Task.Delay(pause, clock, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stop.IsCancellationRequested)
            {
                return;
            }

            var began = clock.GetTimestamp();
            latest = store.View is { IsReady: true, IsCutOff: false } ? await CountAsync(stop: stop) : QueueMeasurements.None;
            pause = TimeSpan.FromTicks(Math.Clamp(PauseFactor * clock.GetElapsedTime(began).Ticks, MinPause.Ticks, MaxPause.Ticks));
        }
    }

    /// <param name="isWanted">Takes the name of a queue; null to count all queues.</param>
    public async Task<QueueMeasurements> CountAsync(Func<string, bool>? isWanted = null, CancellationToken stop = default)
    {
        var range = new KeyRange { Prefix = Root, Delimiter = "/"u8.ToArray(), SkipsUnavailable = true };
        if (await TryAsync(() => ListAsync(range)) is not { } folders)
        {
            return QueueMeasurements.None;
        }

        var names = folders.Prefixes.Select(one => Encoding.UTF8.GetString(one.Span[Root.Length..^1]))
            .Where(name => QueueCounter.IsName(name) && isWanted?.Invoke(name) != false)
            .ToArray();
        var counter = new QueueCounter(ListCountedAsync);
        var queues = new List<QueueCounts>();
        foreach (var name in names.Take(MaxQueues).TakeWhile(_ => !stop.IsCancellationRequested))
        {
            if (await TryAsync(() => counter.CountAsync(name, clock.GetUtcNow())) is { } counts)
            {
                queues.Add(counts);
            }
        }

        return new QueueMeasurements(queues, HasMore: names.Length > MaxQueues || folders.Next is not null)
        {
            IsWhole = queues.Count == names.Length && folders.Skipped.Count == 0,
        };
    }

    private static async Task<T?> TryAsync<T>(Func<Task<T>> read)
        where T : class
    {
        try
        {
            return await read();
        }
        catch (Exception exception) when (exception is IOException or TimeoutException)
        {
            // The warnings about Raft groups report the cause.
            return null;
        }
    }

    private async Task<CountedPage> ListCountedAsync(string prefix, string after, int limit)
    {
        var page = await ListAsync(new KeyRange
        {
            Prefix = Encoding.UTF8.GetBytes(prefix),
            After = Encoding.UTF8.GetBytes(after),
            Limit = limit,
            WithCount = true,
        });
        return new CountedPage([.. page.Keys.Select(key => Encoding.UTF8.GetString(key.Key.Span))], page.Next is not null, page.Count ?? 0);
    }

    private async Task<ListOutcome> ListAsync(KeyRange range)
    {
        var page = await store.ListAsync(range, ReadConsistency.Stale).WaitAsync(ListTimeout, clock, CancellationToken.None);
        return page.Error is { } failure ? throw new IOException(failure.Message) : page;
    }
}
