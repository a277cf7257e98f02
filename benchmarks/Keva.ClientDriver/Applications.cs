using Keva.Client;
using Keva.LoadGenerator.Http;

namespace Keva.ClientDriver;

/// <summary>Instances of Keva's client with default options, which stay from round to round. Each lists another node first.</summary>
internal sealed class Applications(string addresses) : IAsyncDisposable
{
    private static readonly string[] Keys = [.. Enumerable.Range(0, 1000).Select(number => FormattableString.Invariant($"load/{number}"))];

    private readonly string[] nodes = addresses.Split(',');
    private readonly List<KevaClient> clients = [];
    private readonly PlainHttp http = new();

    public async Task<PhasedResult> RunAsync(PhasedRound round)
    {
        while (clients.Count < round.Clients)
        {
            var first = clients.Count % nodes.Length;
            clients.Add(new KevaClient(string.Join(',', nodes[first..].Concat(nodes[..first]))));
            await clients[^1].GetAsync(Keys[0]);
        }

        var value = new KeySpace(round.ValueBytes).Value;
        var locks = round.HoldsLocks ? await Task.WhenAll(clients.Select(TryLockAsync)) : [];
        var result = await new PhaseRunner(round.Phases, CallAsync).RunAsync();
        var lost = locks.Count(held => held is null || held.LostToken.IsCancellationRequested);
        foreach (var held in locks.OfType<KevaLock>())
        {
            await held.DisposeAsync();
        }

        return result with { LostLocks = lost };

        Task<string?> CallAsync(long number, CancellationToken cancellation)
        {
            var client = clients[(int)(number % clients.Count)];
            var key = Keys[number % Keys.Length];
            return round.Call switch
            {
                PhasedCall.Get => ErrorOfAsync(client.GetAsync(key, cancellation)),
                PhasedCall.Set => ErrorOfAsync(client.SetAsync(key, value, null, cancellation)),
                PhasedCall.Increment => ErrorOfAsync(client.IncrementAsync(key, 1, null, cancellation)),
                PhasedCall.Delete => ErrorOfAsync(client.DeleteAsync(key, cancellation)),
                _ => http.SetAsync(nodes[number % nodes.Length], key, value),
            };
        }
    }

    public async ValueTask DisposeAsync()
    {
        http.Dispose();
        foreach (var client in clients)
        {
            await client.DisposeAsync();
        }
    }

    /// <summary>Returns null if the cluster has not recovered from the round before.</summary>
    private static async Task<KevaLock?> TryLockAsync(KevaClient client)
    {
        try
        {
            return await client.TryAcquireLockAsync($"lock/{Guid.NewGuid():n}");
        }
        catch (KevaException)
        {
            return null;
        }
    }

    // In an overload, most calls fail. Throwing each exception once more would take processor time from the load.
    private static async Task<string?> ErrorOfAsync(Task call)
    {
        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (call.IsCanceled)
        {
            return PhaseResult.Cancelled;
        }

        return call.Exception?.InnerException switch
        {
            null => null,
            KevaException error => error.Code,
            OperationCanceledException => PhaseResult.Cancelled,
            var other => throw new InvalidOperationException("the client has thrown an undocumented exception", other),
        };
    }
}
