using System.Text;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Simulator.World;
using Keva.Store.Commands;

namespace Keva.Simulator.Workload;

/// <summary>A client that sets several keys at once, deletes all keys with a prefix, and lists keys.</summary>
internal sealed class SimulatedBulkClient(SimulatedCluster cluster, SeededRandom random)
{
    private const int MaxKeys = 4;

    public void Start() => cluster.After(random.Spread(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(3)), SendNext);

    private void SendNext()
    {
        if (random.Pick(cluster.Machines).Process is { Gateway: { } gateway })
        {
            var consistency = random.Pick([ReadConsistency.Linearizable, ReadConsistency.Stale]);
            object request = random.Below(5) switch
            {
                0 => new ClientWrite(
                    Transaction.Of(TransactionStep.DeletePrefix(BytesOf(random.Chance(0.5) ? "many/" : $"k{random.Between(1, 9)}"))),
                    WriteRouting.Forward),
                1 => new ClientWrite(SetSome(), WriteRouting.Forward),
                _ => new ClientListing(new KeyRange { WithValues = true }, consistency),
            };
            gateway.Tell(request, new ReplyRef(reply =>
            {
                if (reply is ListOutcome { Error: null } page)
                {
                    cluster.Guard(() => cluster.Rules.Store.OnListed(page));
                }
            }));
        }

        Start();
    }

    /// <summary>Sets keys that no other client uses, because the check of revisions expects one write for each revision.</summary>
    private Transaction SetSome()
    {
        var keys = Enumerable.Range(0, random.Between(2, MaxKeys)).Select(_ => $"many/{random.Below(10)}").Distinct(StringComparer.Ordinal);
        return new Transaction(
            [],
            [.. keys.Select(key => TransactionStep.Set(BytesOf(key), ClientValue.Make(cluster.History.NextValue(), sizeof(long))))],
            []);
    }

    private static byte[] BytesOf(string key) => Encoding.UTF8.GetBytes(key);
}
