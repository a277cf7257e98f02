using System.Diagnostics;
using System.Text;
using Akka.Actor;
using Akka.Configuration;
using Akka.Coordination;
using Akka.Event;
using Keva.Client;

namespace Keva.Coordination;

/// <summary>
/// An Akka.Coordination lease that is stored in a Keva cluster. Select it with <c>lease-class = "Keva.Coordination.KevaLease,
/// Keva.Akka"</c>. <c>WithKevaLease</c> adds its settings at <c>akka.coordination.lease.keva</c>.
/// </summary>
/// <remarks>
/// The lease is a key whose value is the owner's name. The owner writes the key only if the key has not changed since the owner read it.
/// The key belongs to a session. A Keva lock would not work here: a lock stays with its session, so after a restart an owner would have to
/// wait until its old session ends. Because the lease is a key, the restarted owner finds its own name in the value and takes the key over.
/// A key with its own time to live instead of a session would not work either. Such a key keeps its expiry time when another Keva node
/// becomes leader. If the new leader's clock is ahead, the key expires too early. By contrast, a new leader restarts the time to live of
/// each session. So the lease never expires in Keva while the owner still believes that it holds the lease. The owner measures the time to
/// live on its own clock, starting when it sent the last successful renewal.
/// </remarks>
public sealed class KevaLease : Lease
{
    /// <summary>The path of the settings in the configuration.</summary>
    public const string ConfigPath = "akka.coordination.lease.keva";

    private const string DefaultKeyPrefix = "akka-lease/";
    private const int MaxKeyBytes = 4096;

    // The shortest and the longest time to live that Keva allows for a session. It is safe to raise a shorter time to live to this minimum.
    private static readonly TimeSpan MinTimeToLive = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxTimeToLive = TimeSpan.FromDays(1);

    private readonly KevaClient client;
    private readonly TimeProvider clock;
    private readonly ILoggingAdapter log;
    private readonly string key;
    private readonly TimeSpan timeToLive;
    private readonly SemaphoreSlim mutex = new(1);
    private HeldLease? held;

    /// <summary>Used by Akka.Coordination, which creates the leases of an actor system.</summary>
    public KevaLease(LeaseSettings settings, ExtendedActorSystem system)
        : this(
            settings,
            ClusterClients.Of(system).For(settings.LeaseConfig),
            TimeProvider.System,
            Logging.GetLogger(system, typeof(KevaLease))) =>
        _ = TryAddressAsync();

    internal KevaLease(LeaseSettings settings, KevaClient client, TimeProvider clock, ILoggingAdapter log)
        : base(settings)
    {
        this.client = client;
        this.clock = clock;
        this.log = log;
        var prefix = settings.LeaseConfig.GetString("key-prefix", DefaultKeyPrefix);
        key = prefix + SafeName.Of(settings.LeaseName, MaxKeyBytes - Encoding.UTF8.GetByteCount(prefix));
        var timeout = settings.TimeoutSettings.HeartbeatTimeout;
        timeToLive = TimeSpan.FromTicks(Math.Clamp(timeout.Ticks, MinTimeToLive.Ticks, MaxTimeToLive.Ticks));
    }

    /// <summary>The configuration that <c>WithKevaLease</c> adds.</summary>
    public static Config DefaultConfiguration() => ConfigurationFactory.FromResource<KevaLease>("Keva.Coordination.reference.conf");

    /// <inheritdoc/>
    public override bool CheckLease() => Volatile.Read(ref held) is { IsSafelyHeld: true };

    /// <inheritdoc/>
    public override Task<bool> Acquire() => Acquire(null);

    /// <inheritdoc/>
    public override Task<bool> Acquire(Action<Exception>? leaseLostCallback)
    {
        var acquiring = RunLockedAsync(cancellation => AcquireAsync(leaseLostCallback, cancellation));
        _ = WatchAfterAsync(acquiring);
        return acquiring;
    }

    /// <inheritdoc/>
    public override Task<bool> Release() => RunLockedAsync(ReleaseAsync);

    /// <summary>
    /// Runs the operations one after the other. So a release that is called while the lease is being acquired takes effect after the
    /// acquisition.
    /// </summary>
    private async Task<bool> RunLockedAsync(Func<CancellationToken, Task<bool>> operation)
    {
        var limit = Settings.TimeoutSettings.OperationTimeout;
        using var deadline = new CancellationTokenSource(limit, clock);

        // This wait needs no time limit: the previous operation began earlier, so it times out before this one does.
        await mutex.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        try
        {
            return await operation(deadline.Token).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is OperationCanceledException or KevaException { Code: KevaException.NoAnswer })
        {
            throw new LeaseTimeoutException(
                $"Keva did not answer within {limit} about the lease '{Settings.LeaseName}'. It may be taken or free.", exception);
        }
        catch (KevaException exception)
        {
            throw new LeaseException($"Keva refused a request about the lease '{Settings.LeaseName}': {exception.Message}", exception);
        }
        finally
        {
            mutex.Release();
        }
    }

    private async Task<bool> AcquireAsync(Action<Exception>? onLost, CancellationToken cancellation)
    {
        if (held is { } known)
        {
            if (known.IsSafelyHeld)
            {
                known.OnLost = onLost ?? known.OnLost;
                return true;
            }

            // Do not acquire the lease again silently: the code that relied on the lease must learn that the lease was lost.
            ReportLoss(known, HeldLease.ExpiredReason);
        }

        KevaSession? session = null;
        try
        {
            while (true)
            {
                var entry = await client.GetAsync(key, cancellation).ConfigureAwait(false);
                if (entry is not null && !string.Equals(entry.Text, Settings.OwnerName, StringComparison.Ordinal))
                {
                    return false;
                }

                session ??= await client.OpenSessionAsync(timeToLive, Settings.TimeoutSettings.HeartbeatInterval, cancellation)
                    .ConfigureAwait(false);
                if (await session.TrySetAsync(key, Settings.OwnerName, entry?.Revision ?? 0, cancellation).ConfigureAwait(false)
                    is { } revision)
                {
                    var taken = new HeldLease(client, session, key, revision, timeToLive, Settings.TimeoutSettings.HeartbeatInterval, clock)
                    {
                        OnLost = onLost,
                    };
                    if (!taken.IsFresh)
                    {
                        throw new LeaseTimeoutException(
                            $"Keva's answer about the lease '{Settings.LeaseName}' came so late that the lease may soon be lost again.");
                    }

                    session = null;
                    Volatile.Write(ref held, taken);
                    return true;
                }
            }
        }
        finally
        {
            // Ending the session removes the key, even if the request that writes the key is still in flight.
            _ = session?.DisposeAsync().AsTask();
        }
    }

    private async Task<bool> ReleaseAsync(CancellationToken cancellation)
    {
        // Mark the lease as not held first, because another owner can acquire it as soon as it is released.
        if (Interlocked.Exchange(ref held, null) is { } given)
        {
            await given.ReleaseAsync(cancellation).ConfigureAwait(false);
        }

        return true;
    }

    /// <summary>
    /// Starts watching for the loss of the lease, but only after the call that acquires the lease has returned. So the caller is always
    /// told that it holds the lease before it is told that it has lost the lease.
    /// </summary>
    private async Task WatchAfterAsync(Task acquiring)
    {
        // The watch outlives the operation that acquired the lease, so keep the watch's requests out of that operation's trace.
        Activity.Current = null;
        await acquiring.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (Volatile.Read(ref held) is { } lease && await lease.WatchAsync().ConfigureAwait(false) is { } reason)
        {
            ReportLoss(lease, reason);
        }
    }

    private void ReportLoss(HeldLease lease, string reason)
    {
        if (Interlocked.CompareExchange(ref held, null, lease) != lease)
        {
            return;
        }

        log.Warning("The lease '{0}' of {1} is lost: {2}", Settings.LeaseName, Settings.OwnerName, reason);
        _ = lease.ReleaseAfterMarginAsync();
        lease.OnLost?.Invoke(new LeaseException($"The lease '{Settings.LeaseName}' is lost: {reason}"));
    }

    /// <summary>
    /// Tries to reach Keva when the lease object is created. The split brain resolver acquires its lease only when the Akka cluster is
    /// split, and that is too late to find out that Keva does not answer.
    /// </summary>
    internal async Task TryAddressAsync()
    {
        try
        {
            await client.GetAsync(key).ConfigureAwait(false);
        }
        catch (KevaException exception)
        {
            log.Warning(
                "The lease '{0}' cannot be acquired at present, because Keva refuses or does not answer requests for it ({1}): {2}",
                Settings.LeaseName,
                exception.Code,
                exception.Message);
        }
    }
}
