using System.Text;
using System.Text.Json;
using Keva.Api;
using Keva.Node.Base.Text;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Group.Requests;
using Keva.Node.Placement.Replicas;
using Keva.Node.Routing;
using Keva.Store;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Placement.Moves;

/// <summary>Plans and stores where an operator wants the keys. The <see cref="Mover"/> then moves the keys.</summary>
internal sealed class LayoutOperations(GroupStores stores, SpaceDirectory directory, Func<Task<ClusterKeyUsage>> survey, TimeProvider clock)
{
    private const string Leases = "akka-lease/";

    // Beside their own prefixes, etcdctl reads the first key as its health check, and Kubernetes records its compactions in the second.
    private static readonly KeptPrefix[] EtcdKeys = [new("health", KeepReason.Etcd), new("compact_rev_key", KeepReason.Etcd)];

    private static readonly KevaFailure HasEtcdClients = new(
        KevaError.PreconditionFailed,
        "The cluster serves etcd's clients, and they would lose the spread keys and every range that overlaps them. Nothing was done. "
        + "To spread the keys anyway, add --force. That also spreads the keys of sessions and leases, unless --keep names their prefix.");

    public required ReplicaBarrier Barrier { get; init; }

    private ClusterView View => stores.Main.View;

    public async Task<(SpreadPlanModel? Plan, KevaFailure? Failure)> SpreadAsync(SpreadRequest request)
    {
        if ((await ConfirmTableAsync() ?? ValidatePrefix(request.Prefix) ?? ValidateKeep(request)) is { } refusal)
        {
            return (null, refusal);
        }

        var use = await survey();
        var table = directory.Table;
        if (use.ServesEtcd && !request.Force)
        {
            return (null, HasEtcdClients);
        }

        var rules = table.Layout.Rules;
        var replicas = request.Replicas ?? ReplicasOfParts(table);
        var parts = request.Parts ?? PartCount.For(View.Health.Members.Count, replicas, rules.Parts);
        var together = request.Together ?? rules.All.FirstOrDefault(rule => rule.Prefix == request.Prefix)?.Home.Together ?? "";
        var kept = KeptPrefixesOf(request, table, LayoutPlanner.Spread(rules, request.Prefix, together, parts, keep: []), use);

        // If a program needs all keys of the prefix together, none of them moves.
        var wanted = kept.Any(one => one.Prefix == request.Prefix)
            ? rules
            : LayoutPlanner.Spread(rules, request.Prefix, together, parts, kept.Select(one => one.Prefix));
        var (plan, failure) = await ApplyAsync(table, new WantedLayout(wanted, replicas), request.IsDryRun);
        var sizes = new MoveEstimate(stores, table, View);
        var measured = new List<KeptPrefixModel>();
        foreach (var (prefix, reason) in plan is null ? [] : kept)
        {
            var (keys, bytes) = await sizes.MeasureAsync(KeyInterval.ForPrefix(Encoding.UTF8.GetBytes(prefix)));
            measured.Add(new KeptPrefixModel(prefix, JsonNamingPolicy.SnakeCaseLower.ConvertName(reason.ToString()), keys, bytes));
        }

        return (plan is null ? null : plan with { Kept = measured, CountedSeconds = use.Seconds, Uncounted = use.Uncounted }, failure);
    }

    /// <param name="ignoresCapacity">Whether to begin although the estimate exceeds a node's limit. The move stops at a full node.</param>
    public async Task<(SpreadPlanModel? Plan, KevaFailure? Failure)> UnspreadAsync(
        string prefix, bool isDryRun, bool ignoresCapacity = false)
    {
        if ((await ConfirmTableAsync() ?? ValidatePrefix(prefix)) is { } refusal)
        {
            return (null, refusal);
        }

        var table = directory.Table;
        var wanted = LayoutPlanner.Unspread(table.Layout.Rules, prefix);
        return await ApplyAsync(table, new WantedLayout(wanted, ReplicasOfParts(table)) { IgnoresCapacity = ignoresCapacity }, isDryRun);
    }

    /// <summary>Creates a space, and begins to move the keys with its prefix there. Returns null on success; otherwise the error.</summary>
    public async Task<KevaFailure?> MoveIntoSpaceAsync(string prefix, int replicas)
    {
        if (await ConfirmTableAsync() is { } refusal)
        {
            return refusal;
        }

        var table = directory.Table;
        var wanted = LayoutPlanner.MoveIntoSpace(table.Layout.Rules, prefix);
        return table.Overlapping(Encoding.UTF8.GetBytes(prefix)).Any(space => space.Name != prefix)
            ? TransactionRefusals.SpaceOverlaps
            : (await ApplyAsync(table, new WantedLayout(wanted, replicas) { SetsParts = false }, isDryRun: false)).Failure;
    }

    /// <summary>Checks that the cluster has capacity for the rules, and stores them unless this is a dry run.</summary>
    /// <param name="table">The table from which the rules were made. If its rules have changed since, nothing is done.</param>
    public async Task<(SpreadPlanModel? Plan, KevaFailure? Failure)> ApplyAsync(SpaceTable table, WantedLayout request, bool isDryRun)
    {
        var wanted = request.Rules;
        var replicas = request.Replicas;
        var setsParts = request.SetsParts;
        if (wanted.Map.Groups.Any(name => table.FindGroup(name) is null))
        {
            await new Founders(stores.Main, directory, clock).WaitAsync(replicas);
        }

        var view = View;
        var layout = table.Layout;
        if (LayoutPlanner.PlanOf(view, table, wanted, replicas, keys: 0) is not { } change)
        {
            return (null, Founders.TooFew(replicas));
        }

        change = change with { ChangesParts = setsParts };
        var estimate = new MoveEstimate(stores, table, view);
        await estimate.AddAsync(change);

        var spares = wanted.Map.Groups.Where(name => name != RaftGroup.MainName)
            .Select(name => table.Named(name) is { } space && !(space.IsPart && setsParts) ? space.Replicas : replicas)
            .Select(count => (Math.Min(count, view.Health.Members.Count) - 1) / 2);
        var plan = new SpreadPlanModel
        {
            DryRun = isDryRun,
            Changes = !wanted.IsSameAs(layout.Rules) || (setsParts && wanted.Parts > 0 && replicas != ReplicasOfParts(table)),
            Parts = wanted.Parts,
            Replicas = replicas,
            KeysToMove = estimate.Keys,
            BytesToMove = estimate.Bytes,
            LargeStem = estimate.LargeStem,
            SpansGroups = true,
            Nodes = estimate.Nodes,
            FailuresSurvivedBefore = stores.Views.Evaluate(view).Spaces.Select(space => space.Spare).Append(view.Health.Spare).Min(),
            FailuresSurvivedAfter = spares.Append(view.Health.Spare).Min(),
        };
        var failure = ValidatePlan(table, change, plan) ?? (request.IgnoresCapacity ? null : ValidateCapacity(plan));
        if (failure is null && plan.Changes && !isDryRun)
        {
            failure = await CommitAsync(change with { KeysToMove = estimate.Keys });
        }

        return (failure is null ? plan : null, failure);
    }

    private static int ReplicasOfParts(SpaceTable table) =>
        table.All.FirstOrDefault(space => space is { IsPart: true, IsEnding: false })?.Replicas ?? Space.DefaultReplicas;

    /// <summary>What stays in group 0: the prefixes that the operator names, that have versions, or that spreading would harm.</summary>
    private static KeptPrefix[] KeptPrefixesOf(SpreadRequest request, SpaceTable table, LayoutRules after, ClusterKeyUsage use)
    {
        var before = table.Layout.Rules;
        var versioned = table.VersionRules.Overlapping(Encoding.UTF8.GetBytes(request.Prefix))
            .Select(rule => new KeptPrefix(rule.Prefix.Length > request.Prefix.Length ? rule.Prefix : request.Prefix, KeepReason.Versions));
        var spread = new Layout(0, after.Map, after);
        var used = use.Uses.Prepend(new KeptPrefix(Leases, KeepReason.Leases))
            .Where(_ => !request.Force)
            .Where(one => one.Reason is KeepReason.Leases or KeepReason.Sessions
                || spread.OwnerOfAll(Encoding.UTF8.GetBytes(one.Prefix)) is null)
            .Select(one => request.Prefix.StartsWith(one.Prefix, StringComparison.Ordinal) ? one with { Prefix = request.Prefix } : one)

            // Keys that are spread already stay spread, and a space inside the prefix does not move.
            .Where(one => one.Prefix.StartsWith(request.Prefix, StringComparison.Ordinal)
                && before.RuleOf(one.Prefix)?.Home.IsSpread != true && after.RuleOf(one.Prefix)?.Home.IsSpread == true);
        var forEtcd = use.ServesEtcd && request.Prefix.Length == 0 ? EtcdKeys : [];
        var kept = new List<KeptPrefix>();
        var asked = request.Keep.Select(prefix => new KeptPrefix(prefix, KeepReason.Asked));
        foreach (var one in versioned.Concat(asked).Concat(used).Concat(forEtcd).OrderBy(one => one.Prefix, StringComparer.Ordinal))
        {
            if (kept.Count == 0 || !one.Prefix.StartsWith(kept[^1].Prefix, StringComparison.Ordinal))
            {
                kept.Add(one);
            }
        }

        return [.. kept];
    }

    private static KevaFailure? ValidatePlan(SpaceTable table, LayoutChange.Plan change, SpreadPlanModel plan)
    {
        if (table.Layout is { IsInDoubt: true } or { Slice.IsRestore: true })
        {
            return new KevaFailure(
                KevaError.ChangeUnderWay, "The cluster is being restored or recovered; see keva spread --status. Nothing was done.");
        }

        if (table.VersionRules.FindMoved(change.Wanted) is { } versioned)
        {
            return SpaceOperations.KeepsVersions(versioned);
        }

        if (change.Wanted.Map.Groups.FirstOrDefault(name => table.Named(name) is { IsEnding: true }) is { } ending && plan.Changes)
        {
            return new KevaFailure(KevaError.ChangeUnderWay, $"'{ending}' is being deleted; nothing was done, try again in a moment.");
        }

        if (change.Wanted.All.Length > LayoutRules.MaxCount || table.All.Length + change.Groups.Length > SpaceOperations.MaxSpaces)
        {
            return new KevaFailure(
                KevaError.BadRequest,
                $"A cluster has at most {SpaceOperations.MaxSpaces} spaces and parts, and {LayoutRules.MaxCount} prefixes that are spread, "
                + "kept or spaces. Nothing was done.");
        }

        return null;
    }

    private static KevaFailure? ValidateCapacity(SpreadPlanModel plan) =>
        plan.Nodes.FirstOrDefault(node => node.BytesAfter > node.MaxBytes && node.BytesAfter > node.BytesBefore) is { } full
            ? new KevaFailure(
                KevaError.StoreFull,
                $"{full.Name} would hold about {SizeText.Format(full.BytesAfter)}, "
                + $"and its limit is {SizeText.Format(full.MaxBytes!.Value)} "
                + "(store.max-bytes). Nothing was done.",
                full.MaxBytes)
            : null;

    private async Task<KevaFailure?> CommitAsync(LayoutChange.Plan change)
    {
        if (SpaceOperations.ValidateFounded(await stores.Main.TransactAsync(change.ToTransaction())) is { } failure)
        {
            return failure;
        }

        await Barrier.WaitAsync(change.Groups.Select(group => group.Name));
        return null;
    }

    // After a linearizable read, this node's table has every change that was acknowledged.
    private async Task<KevaFailure?> ConfirmTableAsync() => (await stores.Main.GetAsync(SystemKeys.Layout)).Error;

    private KevaFailure? ValidatePrefix(string prefix) =>
        directory.Table.Layout.Rules.RuleOf(prefix) is { Home.Group.Length: > 0 } space && space.Prefix != prefix
            ? new KevaFailure(KevaError.BadRequest, $"'{prefix}' is inside the space '{space.Prefix}', whose keys move only all together.")
            : null;

    private KevaFailure? ValidateKeep(SpreadRequest request) =>
        request.Keep.FirstOrDefault(kept => !kept.StartsWith(request.Prefix, StringComparison.Ordinal) || kept == request.Prefix
            || (directory.Table.Find(Encoding.UTF8.GetBytes(kept)) is { } space && space.Name != request.Prefix
                && !EmptiedSpaces.IsEmptied(directory.Table, space))) is { } wrong
            ? new KevaFailure(
                KevaError.BadRequest, $"'{wrong}' cannot be kept: a kept prefix lies inside '{request.Prefix}', and outside other spaces.")
            : null;
}
