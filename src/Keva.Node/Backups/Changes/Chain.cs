using Keva.Node.Base;
using Keva.Node.Routing;

namespace Keva.Node.Backups.Changes;

/// <summary>
/// An unbroken sequence of changes. Twice a second, the chain brings all groups to one revision, collects their changes up to it, and
/// records that revision as a moment.
/// </summary>
/// <param name="alarm">Wakes the caller before its pause ends.</param>
internal sealed class Chain(ChangeSource source, ChangeCollector collector, ChainWriter writer, Alarm alarm, Func<TimeSpan> now)
{
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);
    public static readonly TimeSpan MaxCloseTime = TimeSpan.FromSeconds(2);

    // A follower hears of a commit a little later than its leader.
    private static readonly TimeSpan LagPause = TimeSpan.FromMilliseconds(50);

    private Task<ReadPoint>? target;
    private TimeSpan targetBegun = now() - Interval;
    private TimeSpan? targetReached;

    public ChainWriter Writer => writer;

    /// <summary>The number of the chain's first complete backup; null until there is one.</summary>
    public long? FirstBackup { get; set; }

    /// <summary>The files have every write that was answered before this time.</summary>
    public TimeSpan? CurrentAt { get; private set; }

    /// <summary>Why the last attempt at a moment has failed; null if it has not.</summary>
    public string? Delay { get; private set; }

    /// <summary>Returns how long to pause before the next step.</summary>
    /// <exception cref="IOException">The chain cannot continue.</exception>
    public async Task<TimeSpan> StepAsync()
    {
        if (target is null && now() - targetBegun >= Interval)
        {
            // The step waits only briefly. Otherwise the healthy groups' feeds would overflow while one group elects a leader.
            (targetBegun, targetReached) = (now(), null);
            target = source.ReachAsync(collector.EndedGroups);
            _ = RingAfterAsync(target);
            await alarm.WaitAsync(Interval / 2);
        }

        var point = target is { IsCompleted: true } ? await target : null;
        var bytes = await collector.DrainAsync();
        var isCurrent = point is not null && Finish(point);
        await writer.FlushAsync();
        CurrentAt = isCurrent ? targetBegun : CurrentAt;
        if (bytes >= source.Feeds.FillingBytes)
        {
            return TimeSpan.Zero;
        }

        return target switch
        {
            null => targetBegun + Interval - now(),
            { IsCompleted: true } => LagPause,
            _ => Interval / 2,
        };
    }

    /// <summary>Tries for a last moment, because the node stops, and finishes the file.</summary>
    public async Task CloseAsync()
    {
        var begun = now();
        (target, targetBegun) = (null, begun - Interval);
        writer.Moments.IsMomentDue = true;
        for (var pause = TimeSpan.Zero; !(CurrentAt >= begun) && now() - begun < MaxCloseTime; pause = LagPause)
        {
            await alarm.WaitAsync(pause);
            await StepAsync();
        }

        await writer.FinishAsync();
    }

    /// <summary>Records a moment if the chain has all changes up to the point. Gives the point up if it stays out of reach.</summary>
    private bool Finish(ReadPoint point)
    {
        var failure = point.Failures.OrderBy(failed => failed.Key, StringComparer.Ordinal)
            .Select(failed => $"{GroupCursor.Describe(failed.Key)} does not serve")
            .FirstOrDefault();
        Delay = failure ?? collector.FindLag(point.Revision);
        targetReached ??= now();
        target = Delay is null || failure is not null || now() - targetReached >= 2 * Interval ? null : target;
        if (Delay is null)
        {
            writer.OnReached(collector.Complete, now() - targetBegun);
        }

        return Delay is null;
    }

    private async Task RingAfterAsync(Task work)
    {
        await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        alarm.Ring();
    }
}
