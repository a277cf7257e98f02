using System.Text;
using Keva.Node.Gateway;
using Keva.Simulator.Actors;
using Keva.Simulator.World;
using Keva.Store.Commands;

namespace Keva.Simulator.Workload;

/// <summary>A client that sets several keys at once, deletes all keys with a prefix, and lists keys.</summary>
internal sealed class SimulatedBulkClient(SimulatedCluster cluster, Dice dice)
{
    private const int MostKeys = 4;

    public void Start() => cluster.After(dice.Spread(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(3)), AskSomething);

    private void AskSomething()
    {
        if (dice.Pick(cluster.Machines).Process is { Gateway: { } gateway })
        {
            var consistency = dice.Pick([ReadConsistency.Linearizable, ReadConsistency.Stale]);
            object request = dice.Below(5) switch
            {
                0 => new ClientWrite(
                    Transaction.Of(TransactionStep.DeletePrefix(BytesOf(dice.Chance(0.5) ? "many/" : $"k{dice.Between(1, 9)}"))),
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
        var keys = Enumerable.Range(0, dice.Between(2, MostKeys)).Select(_ => $"many/{dice.Below(10)}").Distinct(StringComparer.Ordinal);
        return new Transaction(
            [],
            [.. keys.Select(key => TransactionStep.Set(BytesOf(key), ClientValue.Make(cluster.History.NextValue(), sizeof(long))))],
            []);
    }

    private static byte[] BytesOf(string key) => Encoding.UTF8.GetBytes(key);
}
