using Keva.Client;

namespace Keva.Cli.Commands.Verification;

/// <summary>Watches the keys of a run, lists them again and again, and checks that the events and the lists agree.</summary>
/// <param name="keva">Asks any node that serves.</param>
internal sealed class WatchCheck(KevaClient keva, string prefix, TimeProvider clock)
{
    // If lists or the watch fail for long, the check begins again instead of collecting more.
    private const int MaxWaiting = 100_000;

    private static readonly TimeSpan ListInterval = TimeSpan.FromMilliseconds(500);

    private readonly Lock gate = new();

    /// <summary>How many lists were equal to what the watch had reported.</summary>
    public long MatchingLists { get; private set; }

    /// <summary>The first contradiction; null if there is none.</summary>
    public string? Contradiction { get; private set; }

    /// <summary>Why the cluster does not let a watch follow these keys; null if it does.</summary>
    public string? Refusal { get; private set; }

    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested && Contradiction is null && Refusal is null)
        {
            if (await TryListAsync(stop) is { } first)
            {
                var keys = new ReplayedKeys(first);
                using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
                await Task.WhenAll(WatchAsync(keys, first.Revision, end), ListAsync(keys, end));
                MatchingLists += keys.MatchingLists;
                Contradiction = keys.Contradiction;
            }

            await Task.Delay(ListInterval, clock, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task WatchAsync(ReplayedKeys keys, long since, CancellationTokenSource end)
    {
        try
        {
            await foreach (var change in keva.WatchAsync(prefix, since, end.Token))
            {
                lock (gate)
                {
                    keys.Add(change);
                }
            }
        }
        catch (Exception exception) when (exception is KevaException or OperationCanceledException)
        {
            Refusal = exception is KevaException { Code: "bad_request" or "forbidden" } ? exception.Message : null;
        }

        await end.CancelAsync();
    }

    private async Task ListAsync(ReplayedKeys keys, CancellationTokenSource end)
    {
        for (var goesOn = true; goesOn && !end.IsCancellationRequested;)
        {
            await Task.Delay(ListInterval, clock, end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var list = await TryListAsync(end.Token);
            lock (gate)
            {
                if (list is not null)
                {
                    keys.Add(list);
                }

                goesOn = keys is { Contradiction: null, Waiting: < MaxWaiting };
            }
        }

        await end.CancelAsync();
    }

    /// <summary>Returns null unless one page has all keys.</summary>
    private async Task<KevaPage?> TryListAsync(CancellationToken cancellation)
    {
        try
        {
            return await keva.ListPageAsync(new KevaRange { Prefix = prefix }, cancellation) is { Next: null } page ? page : null;
        }
        catch (Exception exception) when (exception is KevaException or OperationCanceledException)
        {
            return null;
        }
    }
}
