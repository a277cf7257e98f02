using Keva.Client;

namespace Keva.Benchmarks.Soak;

/// <summary>
/// Overwrites 1 MB of data with 40 values of 30 KB a second, beside watches, sessions and locks. Its checks hold even if nodes are
/// killed, processes stall, or failed writes land late.
/// </summary>
internal sealed class SteadyLoad(PacedCallers callers)
{
    private const int Writers = 8;
    private const int KeysOfWriter = 4;
    private const int ValueBytes = 30_000;
    private const int WritesPerRead = 10;

    private static readonly TimeSpan WritePace = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan SlowPace = TimeSpan.FromSeconds(2);

    private long lastFence;
    private KevaLock? holder;

    /// <param name="hasSessionKeys">Whether each session owns a spread key.</param>
    public void Start(bool hasSessionKeys)
    {
        callers.Start("write", Writers, WritePace, WriteAsync);
        callers.Start("short-watch", callers.NodeCount, SlowPace, step => WatchAsync(step, isLong: false));
        callers.Start("long-watch", callers.NodeCount, SlowPace, step => WatchAsync(step, isLong: true));
        callers.Start("session", callers.NodeCount, SlowPace, step => UseSessionAsync(step, hasSessionKeys));
        callers.Start("lock", callers.NodeCount, SlowPace, HoldLockAsync);
    }

    private async Task WriteAsync(Step step)
    {
        var key = step.KeyOf(step.Number % KeysOfWriter);
        var value = new byte[ValueBytes];
        Random.Shared.NextBytes(value);
        var revision = await step.Client.SetAsync(key, value, ttl: null, step.Token);
        callers.CountWrite();
        if (step.Number % WritesPerRead == 0)
        {
            var read = await step.Client.GetAsync(key, step.Token);
            callers.Check(
                read is not null && (read.Revision > revision || (read.Revision == revision && read.Value.Span.SequenceEqual(value))),
                $"a read of {key} missed the write of revision {revision}");
        }
    }

    private async Task WatchAsync(Step step, bool isLong)
    {
        var page = await step.Client.ListPageAsync(new KevaRange { Prefix = step.Prefix, Limit = 1 }, step.Token);
        await using var changes = step.Client.WatchAsync(step.Prefix, page.Revision, step.Token).GetAsyncEnumerator(step.Token);
        var seen = 0L;
        do
        {
            // If the first write's event is lost, the second write's event shows the gap.
            var key = step.KeyOf(Random.Shared.Next(KeysOfWriter));
            var first = await step.Client.SetAsync(key, "first", ttl: null, step.Token);
            var second = await step.Client.SetAsync(key, "second", ttl: null, step.Token);
            await ExpectAsync(first);
            await ExpectAsync(second);
            await step.PauseAsync(isLong ? SlowPace : TimeSpan.Zero);
        }
        while (isLong && !callers.IsFinishing);

        async Task ExpectAsync(long revision)
        {
            while (seen < revision && await changes.MoveNextAsync())
            {
                callers.Check(changes.Current.Revision > seen, $"{step.Prefix} got revision {changes.Current.Revision} after {seen}");
                seen = changes.Current.Revision;
            }

            step.Token.ThrowIfCancellationRequested();
            callers.Check(seen == revision, $"{step.Prefix} missed revision {revision}");
        }
    }

    private async Task UseSessionAsync(Step step, bool hasKey)
    {
        await using var session = await step.Client.OpenSessionAsync(ttl: null, step.Token);
        if (!hasKey)
        {
            return;
        }

        var key = step.KeyOf(step.Number);
        await session.SetAsync(key, "present", step.Token);
        var read = await step.Client.GetAsync(key, step.Token);
        callers.Check(read is not null || session.TimeLeft == TimeSpan.Zero, $"{key} has ended before its session");
    }

    private async Task HoldLockAsync(Step step)
    {
        var earlierFence = Interlocked.Read(ref lastFence);
        await using var own = await step.Client.AcquireLockAsync("steady", wait: null, step.Token);
        callers.Check(own.Fence > earlierFence, $"the lock got fence {own.Fence} after {earlierFence}");
        Interlocked.Exchange(ref lastFence, own.Fence);
        var other = Interlocked.Exchange(ref holder, own);
        var isAlone = other is null || other.TimeLeft == TimeSpan.Zero || own.TimeLeft == TimeSpan.Zero;
        callers.Check(isAlone, $"fence {own.Fence} shared the lock");
        await Task.Delay(WritePace, CancellationToken.None);
        Interlocked.CompareExchange(ref holder, null, own);
    }
}
