using System.Globalization;
using Keva.Api;
using Keva.Node.Base.Text;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Routing;
using Keva.Store;
using Keva.Store.Versions;

namespace Keva.Node.Services.Versions;

/// <summary>Makes, lists and drops the rules for versions, and purges versions. Only administrators may call this class.</summary>
/// <param name="cluster">Group 0.</param>
/// <param name="awaitMembers">Waits until all healthy members have applied what group 0 has committed.</param>
internal sealed class VersionRuleService(IKeyStore cluster, SpaceDirectory directory, Func<Task> awaitMembers)
{
    private static readonly KevaFailure NoSuchRule = new(
        KevaError.NotFound, "No rule has exactly this prefix; 'keva kv versions list' shows the rules.");

    private VersionRules Rules => directory.Table.VersionRules;

    public async Task<(VersionRulesModel? Rules, KevaFailure? Failure)> ListAsync()
    {
        var failure = await ConfirmTableAsync();
        if (failure is not null)
        {
            return (null, failure);
        }

        var listed = new List<VersionRuleModel>();
        foreach (var rule in Rules.All)
        {
            var (model, scanFailure) = await DescribeAsync(rule);
            if (scanFailure is not null)
            {
                return (null, scanFailure);
            }

            listed.Add(model);
        }

        return (new VersionRulesModel(listed), null);
    }

    /// <summary>Makes a rule, or changes it. A limit that the request leaves out stays as it is.</summary>
    public async Task<(VersionRuleModel? Rule, KevaFailure? Failure)> KeepAsync(KeepVersionsRequest request)
    {
        var failure = await ConfirmTableAsync();
        if (failure is not null)
        {
            return (null, failure);
        }

        var old = Rules.Named(request.Prefix);
        var rule = new VersionRule(
            request.Prefix,
            request.Count ?? old?.Count ?? VersionRule.DefaultCount,
            request.MaxBytes ?? old?.MaxBytes ?? VersionRule.DefaultBudget);
        if (Validate(rule) is { } refusal)
        {
            return (null, refusal);
        }

        var outcome = await RunAsync(new VersionCommand.Keep(rule));
        if (outcome.Error is { Error: KevaError.StoreFull } full)
        {
            return (null, BudgetDoesNotFit(rule, old, full));
        }

        if (outcome.Error is not null)
        {
            return (null, outcome.Error);
        }

        // A node names the author of a write only once it knows the rule.
        await awaitMembers();
        var (model, _) = await DescribeAsync(rule);
        return (model, null);
    }

    /// <summary>Removes a rule with its versions. The keys stay.</summary>
    public async Task<(PurgedVersionsModel? Purged, KevaFailure? Failure)> DropAsync(string prefix)
    {
        var failure = await ConfirmTableAsync();
        if (failure is not null)
        {
            return (null, failure);
        }

        if (Rules.Named(prefix) is null)
        {
            return (null, NoSuchRule);
        }

        return await RemoveAsync(new VersionCommand.Drop(prefix));
    }

    public async Task<(PurgedVersionsModel? Purged, KevaFailure? Failure)> PurgeAsync(byte[] key, bool isPrefix)
    {
        var failure = await ConfirmTableAsync();
        if (failure is not null)
        {
            return (null, failure);
        }

        // Without a rule there are no versions, and the cluster may not even know the command.
        if (!Rules.Overlapping(key).Any())
        {
            return (new PurgedVersionsModel(0), null);
        }

        return await RemoveAsync(new VersionCommand.Purge(key, isPrefix));
    }

    private static KevaFailure Conflict(string sentence) => new(KevaError.PreconditionFailed, sentence + " Nothing was done.");

    /// <summary>The store may be far from full, because a rule needs room for its whole budget.</summary>
    private static KevaFailure BudgetDoesNotFit(VersionRule rule, VersionRule? old, KevaFailure full)
    {
        var need = old is null
            ? "A rule reserves its whole budget at once"
            : $"The rule would reserve {SizeText.Format(Math.Max(0, rule.MaxBytes - old.MaxBytes))} more";
        var room = full is { Used: { } used, Limit: { } limit }
            ? $"the fullest node has {SizeText.Format(Math.Max(0, limit - used))} left of its {SizeText.Format(limit)}"
            : "a node has less room left";
        return full with
        {
            Message = $"A budget of {SizeText.Format(rule.MaxBytes)} does not fit. {need}, and {room}. Nothing was done. "
                + "Choose a smaller budget, delete keys, or raise store.max-bytes and the node's memory.",
        };
    }

    private KevaFailure? Validate(VersionRule rule)
    {
        if (!rule.IsValid)
        {
            return new KevaFailure(KevaError.BadRequest, string.Create(
                CultureInfo.InvariantCulture,
                $"A rule has a prefix of 1 to {VersionRule.MaxPrefixBytes} bytes, keeps {VersionRule.MinCount} to {VersionRule.MaxCount} "
                + $"versions of each key, and has a budget of {SizeText.Format(VersionRule.MinBudget)} to "
                + $"{SizeText.Format(VersionRule.MaxBudget)}."));
        }

        var table = directory.Table;
        var overlapping = Rules.Overlapping(rule.PrefixBytes).FirstOrDefault(other => other.Prefix != rule.Prefix);
        if (rule.Prefix.EndsWith('*'))
        {
            return new KevaFailure(KevaError.BadRequest, "Give the prefix without a star at its end, as in settings/.");
        }

        if (overlapping is not null)
        {
            return Conflict($"The rule for '{overlapping.Prefix}' overlaps this prefix, and a key can have only one rule.");
        }

        if (table.IsInRepair)
        {
            return Conflict("The cluster is being restored or recovered; see keva spread --status.");
        }

        if (!table.Layout.StaysInMain(rule.Keys))
        {
            return Conflict(
                "Only keys in the main group can have versions, and some of these keys are spread or in a space. "
                + "To bring them back, use keva unspread.");
        }

        var isNew = Rules.Named(rule.Prefix) is null;
        if (isNew && Rules.All.Length >= VersionRules.MaxCount)
        {
            return Conflict($"The cluster has {VersionRules.MaxCount} rules already.");
        }

        return null;
    }

    private async Task<(VersionRuleModel Rule, KevaFailure? Failure)> DescribeAsync(VersionRule rule)
    {
        var count = 0L;
        var bytes = 0L;
        var failure = await VersionScan.RunAsync(cluster, VersionKeys.OfPrefix(rule.PrefixBytes.Span), (_, charge) =>
        {
            count++;
            bytes += charge;
        });
        return (new VersionRuleModel(rule.Prefix, rule.Count, rule.MaxBytes, count, bytes), failure);
    }

    private async Task<(PurgedVersionsModel?, KevaFailure?)> RemoveAsync(VersionCommand command)
    {
        var outcome = await RunAsync(command);
        if (outcome.Error is not null)
        {
            return (null, outcome.Error);
        }

        // Each node serves watches from its own history, and forgets the values when it applies the command.
        await awaitMembers();
        return (new PurgedVersionsModel(outcome.Transaction!.Deleted), null);
    }

    private Task<WriteOutcome> RunAsync(VersionCommand command) => cluster.TransactAsync(command.ToTransaction());

    // After a linearizable read, this node's table has every change that was acknowledged.
    private async Task<KevaFailure?> ConfirmTableAsync() => (await cluster.GetAsync(SystemKeys.VersionRules)).Error;
}
