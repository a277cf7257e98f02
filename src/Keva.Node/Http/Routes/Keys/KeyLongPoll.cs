using Keva.Node.Gateway;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;

namespace Keva.Node.Http.Routes.Keys;

/// <summary>Serves reads that wait until their key changes.</summary>
internal sealed class KeyLongPoll(TimeProvider clock)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Whether the client already knows this state of the key.</summary>
    public static bool IsUnchanged(HttpExchange exchange, in ReadOutcome outcome) =>
        EntityTags.Matches(exchange.RequestHeaders.IfNoneMatch, exchange.EntityTagOf(outcome.Found ? outcome.ModRevision : 0));

    /// <summary>
    /// Waits until the key differs from the state that the client knows, and returns the new state. If the wait times out, returns the
    /// state that the key has then.
    /// </summary>
    /// <param name="exchange">The request. Its headers contain the state that the client knows.</param>
    /// <param name="outcome">The present state of the key.</param>
    public async Task<ReadOutcome> WaitAsync(HttpExchange exchange, ReadOnlyMemory<byte> key, ReadOutcome outcome, TimeSpan wait)
    {
        if (!IsUnchanged(exchange, outcome))
        {
            return outcome;
        }

        using var timer = new CancellationTokenSource(wait, clock);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(exchange.Aborted, exchange.Closing, timer.Token);
        try
        {
            // A watch ends early if the key moves to another Raft group. The wait then goes on with a new watch.
            while (true)
            {
                outcome = await WatchAsync(exchange, key, outcome, deadline.Token);
                if (outcome.Error is not null || !IsUnchanged(exchange, outcome))
                {
                    return outcome;
                }

                await Task.Delay(RetryInterval, clock, deadline.Token);
            }
        }
        catch (OperationCanceledException) when (!exchange.Aborted.IsCancellationRequested)
        {
            // The wait has timed out, or the node is stopping.
        }

        // A silent watch does not prove that the key is unchanged: this node may be cut off. So read again.
        return await exchange.Store.GetAsync(key, outcome.Served);
    }

    /// <summary>Returns the state of the key when the key has changed, or when the watch has ended.</summary>
    private static async Task<ReadOutcome> WatchAsync(
        HttpExchange exchange, ReadOnlyMemory<byte> key, ReadOutcome outcome, CancellationToken cancellation)
    {
        using var watch = await exchange.Store.WatchKeyAsync(key, outcome.StoreRevision, cancellation);
        if (watch.Error is { Error: not KevaError.Compacted } error)
        {
            return outcome with { Error = error };
        }

        // Do not rely on the changes that the watch reports. The watch also covers longer keys that begin with this key, and the node may
        // have dropped the changes from its history. Read the key itself instead, which is cheap.
        watch.ClearMissed();
        do
        {
            outcome = await exchange.Store.GetAsync(key, outcome.Served);
        }
        while (outcome.Error is null && IsUnchanged(exchange, outcome) && await HasChangedAsync(watch, key, cancellation));
        return outcome;
    }

    private static async Task<bool> HasChangedAsync(Watching.KeyWatch watch, ReadOnlyMemory<byte> key, CancellationToken cancellation)
    {
        while (await watch.Changes.WaitToReadAsync(cancellation))
        {
            var hasChanged = false;
            while (watch.Changes.TryRead(out var next))
            {
                hasChanged |= next.Changes.Any(change => change.Record.Key.Span.SequenceEqual(key.Span));
            }

            if (hasChanged)
            {
                return true;
            }
        }

        return false;
    }
}
