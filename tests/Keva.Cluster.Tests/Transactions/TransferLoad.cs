using Keva.Client;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Transactions;

/// <summary>
/// Clients transfer amounts between accounts that begin at 0. A client repeats each transfer with its <c>Idempotency-Key</c> until the
/// cluster acknowledges it, so the final balances are known exactly.
/// </summary>
internal sealed class TransferLoad : IAsyncDisposable
{
    private readonly CancellationTokenSource abort = new();
    private readonly string[] accounts;
    private readonly long[] balances;
    private readonly int[] counts;
    private readonly Task[] running;
    private volatile bool isOver;

    public TransferLoad(NodeUnderTest[] nodes, string[] accounts, int clients, TimeSpan pause)
    {
        this.accounts = accounts;
        balances = new long[accounts.Length];
        counts = new int[clients];
        running = [.. Enumerable.Range(0, clients).Select(client => Task.Run(() => TransferAsync(nodes, client, pause)))];
    }

    /// <summary>How many transfers were acknowledged.</summary>
    public int Count => counts.Sum();

    public static string[] AccountsBelow(string prefix, int count) =>
        [.. Enumerable.Range(0, count).Select(number => FormattableString.Invariant($"{prefix}{number:d4}"))];

    /// <summary>Returns a client whose retries outlast every fault of a test.</summary>
    public static KevaClient Connect(params NodeUnderTest[] nodes)
    {
        var options = nodes[0].ClientSide.OptionsFor(nodes);
        options.Timeout = SpaceSteps.MaxWait;
        return new KevaClient(options);
    }

    public static KevaTransaction Transfer(string from, string to, long amount) =>
        new() { Then = [KevaCommand.Increment(from, -amount), KevaCommand.Increment(to, amount)] };

    /// <summary>Waits until each client has begun and finished further transfers.</summary>
    public async Task WaitForProgressAsync(int more = 2)
    {
        int[] wanted = [.. counts.Select(count => count + more)];
        await Eventually.BecomesTrueAsync(
            () => running.Any(client => client.IsFaulted) || counts.Zip(wanted).All(client => client.First > client.Second),
            "all clients transfer",
            SpaceSteps.MaxWait);
        await Task.WhenAll(running.Where(client => client.IsFaulted));
    }

    /// <summary>Lets the clients finish, and checks that each transfer was applied once.</summary>
    public async Task StopAndAssertBalancesAsync(NodeUnderTest node)
    {
        isOver = true;
        await Task.WhenAll(running);
        await using var keva = Connect(node);
        var stored = await Task.WhenAll(accounts.Select(account => keva.GetJsonAsync<long>(account)));
        Assert.Equal(balances, stored.Select(account => account?.Value ?? 0));
    }

    public async ValueTask DisposeAsync()
    {
        await abort.CancelAsync();
        await Task.WhenAll(running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        abort.Dispose();
    }

    private async Task TransferAsync(NodeUnderTest[] nodes, int client, TimeSpan pause)
    {
        var random = new Random(client);
        await using var keva = Connect([.. nodes.OrderBy(_ => random.Next())]);
        while (!isOver)
        {
            var (from, to, amount) = (random.Next(accounts.Length), random.Next(accounts.Length), random.Next(1, 1000));
            await keva.TransactAsync(Transfer(accounts[from], accounts[to], amount), abort.Token);
            Interlocked.Add(ref balances[from], -amount);
            Interlocked.Add(ref balances[to], amount);
            Interlocked.Increment(ref counts[client]);
            await Task.Delay(pause, abort.Token);
        }
    }
}
