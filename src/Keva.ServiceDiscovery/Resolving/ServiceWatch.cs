using System.Diagnostics;
using Keva.Client;
using Keva.Client.Mirroring;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;

namespace Keva.ServiceDiscovery.Resolving;

/// <summary>Mirrors the keys of one service, and notices when Keva is away.</summary>
internal sealed partial class ServiceWatch(KevaClient client, string name, KevaServiceOptions options, ILogger logger) : IMirrorObserver
{
    private readonly Lock gate = new();
    private readonly string folder = ServiceKeys.FolderOf(options, name);
    private readonly KnownEndpoints known = new(2 * options.SessionTime, client.Runtime.Clock, client.Runtime.MachineName);
    private readonly TaskCompletionSource started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private InstanceEndpoint[] published = [];
    private CancellationTokenSource changed = new();
    private volatile bool isFollowing;
    private bool isAway;

    private string Right => $"read:{folder}*";

    /// <summary>Waits only for the first attempt to list the service.</summary>
    public async Task<(InstanceEndpoint[] Endpoints, IChangeToken Changed)> ReadAsync(CancellationToken cancellation)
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

        // Until Keva has shown an instance, the name may be a host in DNS, for which the token rightly has no right.
        client.DeclareOptionalRight(Right);
        using var mirror = client.CreateMirror(folder, KevaMirrorOptions.DefaultMaxBytes, this);
        mirror.Start();
        while (!stop.IsCancellationRequested && !mirror.Completion.IsCompleted)
        {
            var pause = options.CheckInterval;
            Update(() => pause = known.GraceLeft is { Ticks: > 0 } left && left < pause ? left + TimeSpan.FromMilliseconds(1) : pause);
            await Task.Delay(pause, client.Runtime.Clock, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (isFollowing)
            {
                await ProbeAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        started.TrySetResult();
    }

    public void OnSnapshot(KevaSnapshot snapshot, IReadOnlyList<KevaChange>? changes)
    {
        isFollowing = true;
        if (snapshot.Count > 0)
        {
            client.DeclareRight(Right);
        }

        if (changes is not [])
        {
            Update(() => known.OnSnapshot(snapshot, changes));
        }

        started.TrySetResult();
    }

    public void OnError(KevaException exception)
    {
        isFollowing = false;
        OnAway(exception);
        started.TrySetResult();
    }

    /// <summary>A watch stays open while all nodes hang. The probe notices that before the sessions of the instances end.</summary>
    private async Task ProbeAsync(CancellationToken stop)
    {
        try
        {
            await client.GetAsync(folder, KevaConsistency.Linearizable, stop).ConfigureAwait(false);
            Update(known.OnServed);
            if (Interlocked.Exchange(ref isAway, false))
            {
                LogFollows(name);
            }
        }
        catch (KevaException exception)
        {
            OnAway(exception);
        }
    }

    private void OnAway(KevaException exception)
    {
        LogAway(Interlocked.Exchange(ref isAway, true) ? LogLevel.Debug : LogLevel.Warning, name, exception.Message);
        Update(known.OnOutage);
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

    [LoggerMessage(EventId = 93, Message = "Keva does not tell the endpoints of '{Service}', so calls use known ones or DNS: {Reason}")]
    private partial void LogAway(LogLevel level, string service, string reason);

    [LoggerMessage(94, LogLevel.Information, "The endpoints of '{Service}' are up to date.")]
    private partial void LogFollows(string service);
}
