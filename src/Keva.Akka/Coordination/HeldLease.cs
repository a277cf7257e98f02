using Keva.Client;

namespace Keva.Coordination;

/// <summary>A lease that is held. It consists of a key and the session that the key belongs to.</summary>
internal sealed class HeldLease(
    KevaClient client, KevaSession session, string key, long revision, TimeSpan timeToLive, TimeSpan heartbeat, TimeProvider clock)
{
    public const string ExpiredReason = "Keva has not answered its renewals for too long.";
    private const string TakenReason = "another process has written or deleted its key.";

    /// <summary>
    /// A safety margin: the owner considers the lease lost this long before another owner can acquire it. The owner can use this time to
    /// stop the work that the lease protects. The margin also allows the owner's clock to run up to 10% slower than Keva's clock.
    /// </summary>
    private readonly TimeSpan margin = timeToLive / 10;

    private readonly CancellationTokenSource ended = new();
    private int isWatched;

    /// <summary>Whether it is certain that no other owner has the lease.</summary>
    public bool IsSafelyHeld => session.TimeLeft > margin;

    /// <summary>
    /// Whether more than half of the time to live is left, so that the owner keeps the lease for a while even without a renewal.
    /// </summary>
    public bool IsFresh => session.TimeLeft > timeToLive / 2;

    public Action<Exception>? OnLost { get; set; }

    /// <summary>
    /// Waits until the lease is lost, and returns the reason. Returns null if the lease was released, or if another
    /// call is already waiting.
    /// </summary>
    public async Task<string?> WatchAsync()
    {
        if (Interlocked.Exchange(ref isWatched, 1) != 0)
        {
            return null;
        }

        while (!ended.IsCancellationRequested)
        {
            var left = session.TimeLeft - margin;
            if (left <= TimeSpan.Zero)
            {
                return ExpiredReason;
            }

            if (await IsTakenAsync(left).ConfigureAwait(false))
            {
                return TakenReason;
            }
        }

        return null;
    }

    /// <summary>Releases the lease at once.</summary>
    public async Task ReleaseAsync(CancellationToken cancellation)
    {
        await ended.CancelAsync().ConfigureAwait(false);
        try
        {
            await client.TryDeleteAsync(key, revision, cancellation).ConfigureAwait(false);
        }
        finally
        {
            _ = session.DisposeAsync().AsTask();
        }
    }

    /// <summary>
    /// Waits for the safety margin and then releases the lease, as if the lease had expired. The delay is needed because the owner may
    /// still be stopping the work that the lease protects.
    /// </summary>
    public async Task ReleaseAfterMarginAsync()
    {
        await ended.CancelAsync().ConfigureAwait(false);
        await Task.Delay(margin, clock).ConfigureAwait(false);
        await session.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>
    /// Waits for one heartbeat interval, then returns whether somebody else has changed the lease's key. An operator can delete the key,
    /// and another owner with the same name can take the key over. The session stays alive in both cases, so only the key reveals the loss.
    /// </summary>
    private async Task<bool> IsTakenAsync(TimeSpan limit)
    {
        using var time = new CancellationTokenSource(limit, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(time.Token, ended.Token);
        try
        {
            await Task.Delay(heartbeat, clock, either.Token).ConfigureAwait(false);
            return (await client.GetAsync(key, either.Token).ConfigureAwait(false))?.Revision != revision;
        }
        catch (Exception exception) when (exception is KevaException or OperationCanceledException)
        {
            return false;
        }
    }
}
