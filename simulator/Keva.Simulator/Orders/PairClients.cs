using System.Text;
using Keva.Node.Backups.Files;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Simulator.Ranges;
using Keva.Simulator.Workload;
using Keva.Simulator.World;
using Keva.Store.Commands;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Orders;

/// <summary>Writes one key and at once another, through different nodes. Other clients take snapshots of these keys.</summary>
internal sealed class PairClients(SimulatedCluster cluster, ServiceCaller caller, SeededRandom random)
{
    public const string Prefix = "pair/";

    private static readonly KevaFailure NoAnswer = new(KevaError.OutcomeUnknown, "no answer");

    public static readonly string[] Keys =
        [.. "abcd".SelectMany(stem => Enumerable.Range(1, 4).Select(number => $"{Prefix}{stem}/{number}"))];

    // The revision of the last acknowledged write, of each key and of all.
    private readonly Dictionary<string, long> written = new(StringComparer.Ordinal);
    private long highest;

    /// <summary>Whether every write must get a higher revision than all writes that were acknowledged before it began.</summary>
    public bool ChecksRealTime { get; init; }

    public int Pairs { get; private set; }

    public int Snapshots { get; private set; }

    public async Task WriteAsync()
    {
        while (!caller.IsOver)
        {
            Pairs += await WriteAsync(random.Pick(Keys)) && await WriteAsync(random.Pick(Keys)) ? 1 : 0;
            await caller.PauseAsync(random.Spread(TimeSpan.FromMilliseconds(20), TimeSpan.FromSeconds(2)));
        }
    }

    public async Task ReadAsync()
    {
        while (!caller.IsOver)
        {
            await (random.Chance(0.5) ? ListAsync() : ReadSeveralAsync());
            await caller.PauseAsync(TimeSpan.FromMilliseconds(300));
        }
    }

    public async Task BackUpAsync()
    {
        while (!caller.IsOver)
        {
            var before = written.ToDictionary(StringComparer.Ordinal);
            if (await caller.CallAsync(services => services.Operations.BackUpAsync(services.Clock), noAnswer: null) is { } file)
            {
                using var reader = new BackupReader(new MemoryStream(file), "backup");
                var revision = (await reader.BeginAsync(CancellationToken.None)).Revision;
                var found = new Dictionary<string, long>(StringComparer.Ordinal);
                while (await reader.ReadAsync(CancellationToken.None) is { } records)
                {
                    foreach (var record in records)
                    {
                        found[ClientValue.KeyText(record.Key)] = record.ModRevision;
                    }
                }

                Check("a backup", revision, Keys, found, before);
            }

            await caller.PauseAsync(TimeSpan.FromSeconds(2));
        }
    }

    private static byte[] Bytes(string key) => Encoding.UTF8.GetBytes(key);

    private async Task<bool> WriteAsync(string key)
    {
        var before = highest;
        var isDeletion = random.Chance(0.2);
        await caller.TravelAsync();
        var outcome = await caller.CallAsync(
            services => isDeletion ? services.Keys.DeleteAsync(Bytes(key)) : services.Keys.SetAsync(Bytes(key), new byte[20]),
            new WriteOutcome(NoAnswer, 0, false, default));
        await caller.TravelAsync();
        if (outcome.Error is not null || (isDeletion && !outcome.Existed))
        {
            return false;
        }

        Require(
            !ChecksRealTime || outcome.Revision > before,
            "one order: revisions rise with time",
            $"{key} got revision {outcome.Revision}, {before - outcome.Revision} below a write that was acknowledged earlier");
        written[key] = Math.Max(outcome.Revision, written.GetValueOrDefault(key));
        highest = Math.Max(highest, outcome.Revision);
        return true;
    }

    private async Task ListAsync()
    {
        var before = written.ToDictionary(StringComparer.Ordinal);
        var range =
            new KeyRange { Prefix = Bytes(random.Pick(["", Prefix])), Limit = random.Pick([3, 100]), WithCount = random.Chance(0.3) };
        var found = new Dictionary<string, long>(StringComparer.Ordinal);
        while (await caller.CallAsync(services => services.Keys.ListAsync(range), new() { Error = NoAnswer }) is { Error: null } page)
        {
            // A list of all keys includes group 0. If that group lags behind the list, it can still write below the list's revision.
            Require(
                !range.Prefix.IsEmpty || cluster.Rules.Store.Revision >= page.StoreRevision,
                "one order: all groups have reached a list's revision",
                $"a list is at {page.StoreRevision}, but group 0 at {cluster.Rules.Store.Revision}");
            page.Keys.ToList().ForEach(key => found.Add(ClientValue.KeyText(key.Key.Span), key.ModRevision));
            if (page.Next is not { } next)
            {
                Require(page.Count is null || page.Count == found.Count, "one order: a count is of its revision", $"{page.Count} keys");
                Check("a list", page.StoreRevision, Keys, found, before);
                return;
            }

            range = range with { After = next, Revision = page.StoreRevision };
            await caller.PauseAsync(TimeSpan.FromMilliseconds(100));
        }
    }

    private async Task ReadSeveralAsync()
    {
        var before = written.ToDictionary(StringComparer.Ordinal);
        string[] keys = [.. Keys.Where(_ => random.Chance(0.2)).DefaultIfEmpty(Keys[0])];
        var reads = new Transaction([], [.. keys.Select(key => TransactionStep.Get(Bytes(key)))], []);
        var outcome = await caller.CallAsync(services => services.Keys.TransactAsync(reads), new WriteOutcome(NoAnswer, 0, false, default));
        if (outcome.Transaction is { Steps: var records })
        {
            var found = keys.Zip(records).Where(one => !one.Second.IsNone).ToDictionary(one => one.First, one => one.Second.ModRevision);
            Check("a read", outcome.Revision, keys, found, before);
        }
    }

    private void Check(string what, long revision, string[] keys, Dictionary<string, long> found, Dictionary<string, long> before)
    {
        Snapshots++;
        foreach (var key in keys)
        {
            cluster.Rules.Order!.OnSeen(key, revision, found.GetValueOrDefault(key), what);
            Require(
                revision >= before.GetValueOrDefault(key),
                "one order: a snapshot has every acknowledged write",
                $"{what} is at {revision}, but {key} was written at {before.GetValueOrDefault(key)} before it began");
        }
    }
}
