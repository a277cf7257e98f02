using System.Text;
using Keva.Api;
using Keva.Client;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Security;
using Keva.Node.Services;
using Keva.Node.Services.Versions;
using Keva.Simulator.Losses;
using Keva.Simulator.Plans;
using Keva.Simulator.Ranges;
using Keva.Simulator.Workload;
using Keva.Simulator.World;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Ranges;
using Keva.Store.Versions;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Backups;

/// <summary>
/// Tokens change settings in every way, and check each history against the answers that they got. Meanwhile an admin makes, changes and
/// drops rules for the keys of the other clients. The backups then show whether all these versions survive. A pipeline repeats its
/// deployments, and an admin purges a password.
/// </summary>
internal sealed class VersionClients(SimulatedCluster cluster, ServiceCaller caller, SeededRandom random)
{
    private const string Settings = "settings/";
    private const int Count = 4;

    private static readonly byte[] Price = Bytes(Settings + "price");
    private static readonly byte[] Password = Bytes(Settings + "password");
    private static readonly KevaFailure NoAnswer = new(KevaError.OutcomeUnknown, "no answer");
    private static readonly string[] Authors = ["ann", "bob", ""];
    private static readonly string[] ChangingRules = ["main/", "main/", "main/", BackupPlan.LeftOut, BackupClients.Moving];

    private readonly List<AnsweredChange> answered = [];
    private readonly List<(string Value, long Revision)> purged = [];
    private long lastNumber;

    public void Begin(OperatorTerminal terminal, SimulatedProcess node)
    {
        foreach (var rule in new KeepVersionsRequest[] { new(Settings, Count), new("main/", MaxBytes: VersionRule.MinBudget) })
        {
            var isKept = terminal.Change(node, $"keep {rule.Prefix}", async all => (await all.Versions.KeepAsync(rule)).Failure);
            Require(isKept, "versions: a healthy cluster takes a rule", $"{rule}");
        }

        terminal.Await("all know the rules", () => cluster.Running.All(process => process.Spaces.Table.VersionRules.All.Length == 2));
    }

    public async Task ChangeAsync()
    {
        while (!caller.IsOver)
        {
            var (key, author) = (Bytes($"{Settings}{random.Below(3)}"), random.Pick(Authors));
            var value = random.Chance(0.2) ? null : $"{author}:{++lastNumber}";
            if (await WriteAsync(key, value, author) is { } revision)
            {
                answered.Add(new AnsweredChange(key, revision, value, author));
            }

            var query = new HistoryQuery(key, IsPrefix: false);
            var page = await caller.CallAsync(all => all.History.ReadAsync(query), new HistoryPage(NoAnswer));
            var later = await caller.CallAsync(all => all.History.ReadAsync(query), new HistoryPage(NoAnswer));
            var isSettled = later.Error is null && (later.Current, later.DeletedAt) == (page.Current, page.DeletedAt);
            cluster.Guard(() => Check(key, page, isSettled));
            await caller.PauseAsync(TimeSpan.FromMilliseconds(400));
        }
    }

    /// <summary>Changes a setting, and deploys it again and again. The earlier value must stay.</summary>
    public async Task DeployAsync()
    {
        while (!caller.IsOver)
        {
            var good = $"good:{++lastNumber}";
            var broken = $"broken:{++lastNumber}";
            var isGoodWritten = await WriteAsync(Price, good, "ann") is not null;
            for (var left = random.Between(1, 2 * Count); left > 0; left--)
            {
                if (random.Chance(0.3))
                {
                    await WriteAsync(Price, value: null, "bob");
                }

                await WriteAsync(Price, broken, "bob");
            }

            var query = new HistoryQuery(Price, IsPrefix: false);
            var page = await caller.CallAsync(all => all.History.ReadAsync(query), new HistoryPage(NoAnswer));
            if (isGoodWritten && page.Error is null)
            {
                cluster.Guard(() => CheckKept(good, page));
            }

            await caller.PauseAsync(TimeSpan.FromSeconds(4));
        }
    }

    /// <summary>Replaces a password, and purges its versions. No node that has applied the purge may show the password again.</summary>
    public async Task PurgeAsync()
    {
        while (!caller.IsOver)
        {
            var secret = $"secret:{++lastNumber}";
            var leakedAt = await WriteAsync(Password, secret, "ann");
            var changedAt = await WriteAsync(Password, random.Chance(0.3) ? null : $"changed:{++lastNumber}", "ann");
            var failure = await caller.CallAsync(
                async all => (await all.Operations.Versions.PurgeAsync(Password, isPrefix: false)).Failure, NoAnswer);
            if (leakedAt is { } revision && changedAt is not null && failure is null)
            {
                purged.Add((secret, revision));
            }

            // An earlier password shows whether the purge survives restarts and snapshots.
            for (var left = 4; left > 0 && purged.Count > 0; left--)
            {
                var (value, setAt) = random.Chance(0.5) ? purged[^1] : random.Pick(purged);
                var shown = await caller.CallAsync(all => FindPasswordsAsync(all, setAt), []);
                cluster.Guard(() => Require(!shown.Contains(value), "versions: a purged value is gone", $"{value} of revision {setAt}"));
                await caller.PauseAsync(TimeSpan.FromSeconds(2));
            }

            await caller.PauseAsync(TimeSpan.FromSeconds(1));
        }
    }

    public async Task AdministerAsync()
    {
        while (!caller.IsOver)
        {
            await caller.PauseAsync(TimeSpan.FromSeconds(4));
            var prefix = random.Pick(ChangingRules);
            var rule = new KeepVersionsRequest(prefix, random.Between(2, 5), VersionRule.MinBudget * random.Between(1, 2));
            if (random.Chance(0.6))
            {
                await OperateAsync(async all => (await all.KeepAsync(rule)).Failure);
            }
            else if (random.Chance(0.5))
            {
                await OperateAsync(async all => (await all.PurgeAsync(Bytes($"{prefix}k{random.Below(3)}"), isPrefix: true)).Failure);
            }
            else
            {
                await OperateAsync(async all => (await all.DropAsync(prefix)).Failure);
            }

            // Only the state machine decides a race between a rule and a move, so this request skips the node's checks.
            var late = new VersionCommand.Keep(new VersionRule(BackupClients.Moving, Count, VersionRule.MinBudget));
            random.Pick(cluster.Machines).Process?.WriteToGroupZero(late.ToTransaction());
            var (rules, _) = await caller.CallAsync(all => all.Operations.Versions.ListAsync(), (null, NoAnswer));
            cluster.Guard(() => CheckRules(rules));
            await OperateAsync(async all => (await all.DropAsync(BackupClients.Moving)).Failure);
        }
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static NodeServices For(NodeServices all, string author) => author.Length == 0
        ? all
        : all.For(new AccessToken(author, "hash", new AccessRights(["write:*"]), default, CreatedBy: null, ExpiresAt: null));

    /// <summary>All values of the password that one node shows: in the history, to watches, and at the given revision.</summary>
    private static async Task<HashSet<string>> FindPasswordsAsync(NodeServices all, long revision)
    {
        // After this linearizable read, the node has applied the purge.
        var history = await all.History.ReadAsync(new HistoryQuery(Password, IsPrefix: false));
        if (history.Error is not null)
        {
            return [];
        }

        var values = history.Versions.Select(version => version.Value).ToList();
        foreach (var since in new[] { revision - 1, revision })
        {
            using var watch = await all.Keys.WatchAsync(Password, since);
            values.AddRange(watch.Missed.Changes.Select(change => change.Record.Value));
            values.AddRange(watch.Missed.Changes.Where(change => !change.Previous.IsNone).Select(change => change.Previous.Value));
        }

        var past = await all.Keys.ListAsync(new KeyRange { Prefix = Password, Revision = revision, WithValues = true });
        values.AddRange(past.Keys.Select(key => key.Value));
        return [.. values.Select(value => Encoding.UTF8.GetString(value.Span))];
    }

    /// <summary>Writes without an answer may arrive late, and bring further values. Only these may push out the good one.</summary>
    private static void CheckKept(string good, HistoryPage page)
    {
        var values = page.Versions.Where(version => version.Kind == KeyChangeKind.Set)
            .Select(version => Encoding.UTF8.GetString(version.Value.Span))
            .ToArray();
        var isFullOfDifferentValues = values.Distinct(StringComparer.Ordinal).Count() >= Count;
        Require(
            values.Contains(good, StringComparer.Ordinal) || isFullOfDifferentValues,
            "versions: a repeated value pushes no other value out",
            $"{good} is not among {string.Join(", ", values)}");
    }

    private Task OperateAsync(Func<VersionRuleService, Task<KevaFailure?>> call) =>
        caller.CallAsync(all => call(all.Operations.Versions), NoAnswer);

    /// <summary>Returns the revision; null if nothing has changed, or if the outcome is unknown.</summary>
    /// <param name="value">Null to delete the key.</param>
    private async Task<long?> WriteAsync(byte[] key, string? value, string author)
    {
        var lost = new WriteOutcome { Error = NoAnswer };
        var step = value is null ? TransactionStep.Delete(key) : TransactionStep.Set(key, Bytes(value));
        switch (random.Below(5))
        {
            case 0:
                var plain = await caller.CallAsync(
                    all => value is null ? For(all, author).Keys.DeleteAsync(key) : For(all, author).Keys.SetAsync(key, step.Value), lost);
                return plain.Error is null && (value is not null || plain.Existed) ? plain.Revision : null;
            case 1:
                var ranges = RangeTransaction.Of(
                    value is null ? new RangeStep.Delete(KeyInterval.ForKey(key)) : new RangeStep.Put(key, step.Value));
                var etcd = await caller.CallAsync(all => For(all, author).Ranges.RunAsync(ranges), new RangeOutcome(NoAnswer));
                return etcd.Error is null && (value is not null || etcd.Result!.Steps[0].Count > 0) ? etcd.Revision : null;
            case 2:
                return await WriteInBatchAsync(Encoding.UTF8.GetString(key), value, author);
            default:
                // Once the other key has moved, this needs a round. The client sends it twice, as after a lost answer.
                var other = TransactionStep.Get(random.Chance(0.5) ? key : Bytes(BackupClients.Moving + "k00"));
                var once = new Transaction([], [step, other], []) { IdempotencyKey = Bytes($"version-{++lastNumber}") };
                await caller.CallAsync(all => For(all, author).Keys.TransactAsync(once), lost);
                var again = await caller.CallAsync(all => For(all, author).Keys.TransactAsync(once), lost);
                return again.Error is null && !again.Transaction!.Steps[0].IsNone ? again.Revision : null;
        }
    }

    private async Task<long?> WriteInBatchAsync(string key, string? value, string author)
    {
        var before = new KevaTransaction { Then = [KevaCommand.Increment("batches")] };
        var change = new KevaTransaction { Then = [value is null ? KevaCommand.Delete(key) : KevaCommand.Set(key, value)] };
        var batch = new SentBatch([before, change], Bytes($"version-{++lastNumber}"));
        var request = new WriteRequest(batch.Command);
        var lost = new WriteOutcome { Error = NoAnswer };
        await caller.CallAsync(all => For(all, author).Keys.WriteAsync(request), lost);
        var again = await caller.CallAsync(all => For(all, author).Keys.WriteAsync(request), lost);
        return again.Error is null ? batch.ResultsIn(again)[1]?.Results[0]?.Revision : null;
    }

    /// <param name="isSettled">Whether the key has surely not changed while the node was reading the page.</param>
    private void Check(byte[] key, HistoryPage page, bool isSettled)
    {
        Require(page.Error?.Error != KevaError.NotVersioned, "versions: a rule survives", $"{page.Error}");
        if (page.Error is not null)
        {
            return;
        }

        var versions = page.Versions.Select(version => new AnsweredChange(
            key, version.Revision, version.Kind == KeyChangeKind.Set ? Encoding.UTF8.GetString(version.Value.Span) : null, version.Author))
            .ToArray();
        var shown = string.Join(", ", versions.Select(version => $"{version.Value} by '{version.Author}' at {version.Revision}"));
        var values = versions.Select(version => version.Value).OfType<string>().ToArray();
        var hasDeletion = values.Length < versions.Length;
        Require(versions.Length <= Count + (hasDeletion ? 1 : 0), "versions: a key keeps only its number", $"{shown}");
        Require(values.Distinct(StringComparer.Ordinal).Count() == values.Length, "versions: a write makes one version", $"{shown}");
        Require(
            versions.All(version => version.Author is not null
                && version.Value?.StartsWith($"{version.Author}:", StringComparison.Ordinal) != false)
                && page.Versions.All(version => version.Time > 0),
            "versions: a version has its author and its time",
            $"{shown}");

        // A write without an answer may have come after this client's last one, and even between the node's two reads.
        var oldest = versions.Length < Count - 1 ? 0 : versions[^1].Revision;
        var missing = answered.Find(change => change.Key.AsSpan().SequenceEqual(key) && change.Revision >= oldest
            && !versions.Contains(change with { Key = key }) && !MayBeRepeated(change));
        Require(missing is null, "versions: each change has a version", $"{missing} is not among {shown}");

        // These clients never repeat a value. But a deletion repeats the earlier deletions, which a full history then drops first.
        bool MayBeRepeated(AnsweredChange change)
        {
            var hasLaterDeletion = versions.Any(version => version.Value is null && version.Revision > change.Revision);
            return change.Value is null && (!isSettled || (hasLaterDeletion && versions.Length >= Count));
        }
    }

    private void CheckRules(VersionRulesModel? listed)
    {
        foreach (var rule in listed?.Rules.Where(rule => rule.Versions < KeyRange.MaxLimit) ?? [])
        {
            // This client alone changes the budgets, but a request without an answer may still lower one.
            Require(rule.UsedBytes <= 2 * VersionRule.MinBudget, "versions: a budget holds", $"{rule}");
        }

        foreach (var table in cluster.Running.Select(process => process.Spaces.Table))
        {
            var moved = table.VersionRules.All.FirstOrDefault(rule => !table.Layout.StaysInMain(rule.Keys));
            Require(moved is null, "versions: their keys stay in group 0", $"{moved}");
        }
    }

    /// <param name="Value">Null for a deletion.</param>
    private sealed record AnsweredChange(byte[] Key, long Revision, string? Value, string? Author);
}
