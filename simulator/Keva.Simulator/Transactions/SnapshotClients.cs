using Keva.Node.Backups.Files;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Simulator.Ranges;
using Keva.Simulator.Workload;
using Keva.Simulator.World;
using Keva.Store.Commands;
using static Keva.Simulator.Transactions.TransactionClients;

namespace Keva.Simulator.Transactions;

/// <summary>Lists the keys of the <see cref="TransactionClients"/>, reads them in batches, and backs them up.</summary>
internal sealed class SnapshotClients(SimulatedCluster cluster, ServiceCaller caller, TransactionHistory history, SeededRandom random)
{
    public async Task ReadAsync()
    {
        while (!caller.IsOver)
        {
            await (random.Chance(0.5) ? ListAsync(random.Pick(["", .. Prefixes])) : ReadBatchAsync());
            await caller.PauseAsync(TimeSpan.FromMilliseconds(300));
        }
    }

    public async Task BackUpAsync()
    {
        while (!caller.IsOver)
        {
            var (invoked, found) = (cluster.World.Now, AbsentKeys(""));
            if (await caller.CallAsync(services => services.Operations.BackUpAsync(services.Clock), noAnswer: null) is { } file)
            {
                using var reader = new BackupReader(new MemoryStream(file), "backup");
                var revision = (await reader.BeginAsync(CancellationToken.None)).Revision;
                while (await reader.ReadAsync(CancellationToken.None) is { } records)
                {
                    foreach (var record in records)
                    {
                        if (record.IsOfUser)
                        {
                            found[ClientValue.KeyText(record.Key)] = KeyVersion.Of(record.Value, record.ModRevision);
                        }
                    }
                }

                history.Snapshots.Add(new KeySnapshot("a backup", invoked, revision, found) { OmitsSessionKeys = true });
            }

            await caller.PauseAsync(TimeSpan.FromSeconds(2));
        }
    }

    /// <summary>Returns null if the list fails.</summary>
    public async Task<KeySnapshot?> ListAsync(string prefix)
    {
        var (invoked, found) = (cluster.World.Now, AbsentKeys(prefix));
        var range = new KeyRange { Prefix = Bytes(prefix), Limit = random.Pick([3, 100]), WithValues = true };
        range = range with { KeepsMoment = random.Chance(0.5) };
        while (await caller.CallAsync(services => services.Keys.ListAsync(range), new() { Error = NoAnswer }) is { Error: null } page)
        {
            page.Keys.ToList().ForEach(key => found[ClientValue.KeyText(key.Key.Span)] = KeyVersion.Of(key.Value.Span, key.ModRevision));
            if (page.Next is not { } next)
            {
                history.Snapshots.Add(new KeySnapshot("a list", invoked, page.StoreRevision, found));
                return history.Snapshots[^1];
            }

            range = range with { After = next, Revision = page.StoreRevision };
            await caller.PauseAsync(TimeSpan.FromMilliseconds(100));
        }

        return null;
    }

    private static Dictionary<string, KeyVersion> AbsentKeys(string prefix) =>
        Keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal))
            .ToDictionary(key => key, _ => default(KeyVersion), StringComparer.Ordinal);

    private async Task ReadBatchAsync()
    {
        var invoked = cluster.World.Now;
        string[] keys = [.. Keys.Where(_ => random.Chance(0.3)).DefaultIfEmpty(Keys[0])];
        var reads = new Transaction([], [.. keys.Select(key => TransactionStep.Get(Bytes(key)))], []);
        var outcome = await caller.CallAsync(services => services.Keys.TransactAsync(reads), new WriteOutcome { Error = NoAnswer });
        if (outcome is { Error: null, Transaction.Steps: var records })
        {
            var found = keys.Zip(records).ToDictionary(one => one.First, one => KeyVersion.Of(one.Second), StringComparer.Ordinal);
            history.Snapshots.Add(new KeySnapshot("a batch read", invoked, outcome.Revision, found));
        }
    }
}
