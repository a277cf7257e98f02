using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Backups;

/// <summary>Clients that transfer money between accounts. Each transfer also writes a receipt, so a state says which ones it has.</summary>
internal sealed class Bank(ClusterUnderTest cluster) : IAsyncDisposable
{
    private const int Accounts = 200;

    private readonly ConcurrentDictionary<string, Transfer> transfers = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource stop = new();
    private Task running = Task.CompletedTask;

    public IEnumerable<Transfer> Answered => transfers.Values.Where(transfer => transfer.Revision is not null);

    public void Start(int clients) => running = Task.WhenAll(Enumerable.Range(0, clients).Select(RunAsync));

    public async Task StopAsync()
    {
        await stop.CancelAsync();
        await running;
    }

    public async Task WaitForTransfersAsync(int count)
    {
        var wanted = Answered.Count() + count;
        await Eventually.BecomesTrueAsync(() => Answered.Count() >= wanted, "the clients transfer money");
    }

    /// <summary>The state must have exactly the transfers up to its revision, and the balances that follow from them.</summary>
    public void Check(long revision, Dictionary<string, string> keys)
    {
        Assert.DoesNotContain(Answered, transfer => keys.ContainsKey(transfer.Receipt) != transfer.Revision <= revision);
        var balances = new long[Accounts];
        foreach (var transfer in transfers.Values.Where(transfer => keys.ContainsKey(transfer.Receipt)))
        {
            balances[transfer.From] -= transfer.Amount;
            balances[transfer.To] += transfer.Amount;
        }

        var restored = Enumerable.Range(0, Accounts)
            .Select(account => long.Parse(keys.GetValueOrDefault(KeyOf(account), "0"), CultureInfo.InvariantCulture));
        Assert.Equal(balances, restored);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        stop.Dispose();
    }

    private static string KeyOf(int account) => $"accounts/{account}";

    private static JsonObject Add(int account, int amount) => new() { ["cmd"] = "incr", ["key"] = KeyOf(account), ["val"] = $"{amount}" };

    private async Task RunAsync(int client)
    {
        var random = new Random(client);
        for (var number = 0; !stop.IsCancellationRequested; number++)
        {
            var transfer = new Transfer($"receipts/{client}-{number}", random.Next(Accounts), random.Next(Accounts), random.Next(1, 100));
            transfers[transfer.Receipt] = transfer = transfer with { Begun = DateTimeOffset.UtcNow };
            var receipt = new JsonObject { ["cmd"] = "set", ["key"] = transfer.Receipt, ["val"] = "" };
            var steps = new JsonArray(Add(transfer.From, -transfer.Amount), Add(transfer.To, transfer.Amount), receipt);
            var body = new JsonObject { ["then"] = steps };
            try
            {
                var node = cluster.Nodes[random.Next(cluster.Nodes.Length)];
                var answer = await node.Client.SendAsync(HttpMethod.Post, "/v1/storage/txn", Encoding.UTF8.GetBytes(body.ToJsonString()));
                if (answer.IsSuccess)
                {
                    transfers[transfer.Receipt] = transfer with { Revision = answer.Revision, Answered = DateTimeOffset.UtcNow };
                }
            }
            catch (Exception exception) when (exception is HttpRequestException or IOException or OperationCanceledException)
            {
                // The transfer may or may not have happened. Its receipt tells.
            }
        }
    }

    /// <param name="Receipt">The key of the receipt.</param>
    internal sealed record Transfer(string Receipt, int From, int To, int Amount)
    {
        /// <summary>Null unless the cluster has answered.</summary>
        public long? Revision { get; init; }

        public DateTimeOffset Begun { get; init; }

        public DateTimeOffset Answered { get; init; }
    }
}
