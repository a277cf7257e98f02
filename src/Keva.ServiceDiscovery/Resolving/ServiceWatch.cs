using System.Diagnostics;
using Keva.Client;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;

namespace Keva.ServiceDiscovery.Resolving;

/// <summary>Follows the keys of one service, and notices when Keva is away.</summary>
internal sealed partial class ServiceWatch(KevaClient client, string name, KevaServiceOptions options, ILogger logger)
{
    private static readonly TimeSpan ErrorPause = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private readonly string folder = ServiceKeys.FolderOf(options, name);
    private readonly KnownEndpoints known = new(2 * options.SessionTime, TimeProvider.System);
    private readonly TaskCompletionSource started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Uri[] published = [];
    private CancellationTokenSource changed = new();

    /// <summary>Waits only for the first attempt to list the service.</summary>
    public async Task<(Uri[] Endpoints, IChangeToken Changed)> ReadAsync(CancellationToken cancellation)
    {
        await started.Task.WaitAsync(cancellation).ConfigureAwait(false);
        lock (gate)
        {
            return (published, new CancellationChangeToken(changed.Token));
        }
    }

    public async Task RunAsync(CancellationToken stop)
    {
        // The watch outlives the request that has started it.
        Activity.Current = null;
        client.DeclareRight($"read:{folder}*");
        var isAway = false;
        while (!stop.IsCancellationRequested)
        {
            try
            {
                var cursor = await ListAsync(stop).ConfigureAwait(false);
                LogFollows(isAway ? LogLevel.Information : LogLevel.Debug, name);
                isAway = false;
                started.TrySetResult();
                await FollowAsync(cursor, stop).ConfigureAwait(false);
            }
            catch (Exception exception)
            {
                LogAway(isAway || stop.IsCancellationRequested ? LogLevel.Debug : LogLevel.Warning, name, exception.Message);
                isAway = true;
                Update(known.OnOutage);
                started.TrySetResult();
                await Task.Delay(ErrorPause, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Returns the cursor from which a watch misses no change.</summary>
    private async Task<string> ListAsync(CancellationToken stop)
    {
        var cursor = await client.GetCursorAsync(folder, stop).ConfigureAwait(false);
        var keys = await client.ListAsync(folder, stop).Select(static key => (key.Key, key.Text)).ToListAsync(stop).ConfigureAwait(false);
        Update(() => known.OnListed(keys));
        return cursor;
    }

    /// <summary>Ends only with an exception.</summary>
    private async Task FollowAsync(string cursor, CancellationToken stop)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task[] both = [WatchAsync(cursor, end.Token), ProbeAsync(end.Token)];
        var first = await Task.WhenAny(both).ConfigureAwait(false);
        await end.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(both).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first.ConfigureAwait(false);
    }

    private async Task WatchAsync(string cursor, CancellationToken end)
    {
        await foreach (var change in client.WatchFromAsync(folder, cursor, end).ConfigureAwait(false))
        {
            Update(() => known.OnChanged(change.Key, change.Kind == KevaChangeKind.Set ? change.Text : null));
        }
    }

    /// <summary>A watch stays open while all nodes hang. The probe notices that before the sessions of the instances end.</summary>
    private async Task ProbeAsync(CancellationToken end)
    {
        while (true)
        {
            var pause = options.CheckInterval;
            Update(() => pause = known.GraceLeft is { Ticks: > 0 } left && left < pause ? left + TimeSpan.FromMilliseconds(1) : pause);
            await Task.Delay(pause, end).ConfigureAwait(false);
            await client.GetAsync(folder, KevaConsistency.Linearizable, end).ConfigureAwait(false);
        }
    }

    /// <summary>Also tells the callers if the endpoints have changed.</summary>
    private void Update(Action change)
    {
        lock (gate)
        {
            change();
            if (known.Current is var current && !current.SequenceEqual(published))
            {
                published = current;

                // The callbacks run on another thread.
                _ = changed.CancelAsync();
                changed = new CancellationTokenSource();
            }
        }
    }

    [LoggerMessage(EventId = 93, Message = "Keva does not tell the endpoints of '{Service}', so calls use the last known ones: {Reason}")]
    private partial void LogAway(LogLevel level, string service, string reason);

    [LoggerMessage(EventId = 94, Message = "The endpoints of '{Service}' are up to date.")]
    private partial void LogFollows(LogLevel level, string service);
}
