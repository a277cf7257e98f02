using System.Text;
using Keva.Node.Backups.Files;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Placement.Moves;
using Keva.Node.Placement.Replicas;
using Keva.Node.Routing;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Recovery.Restores;

/// <summary>Gives an empty, running cluster the spaces and rules of a backup, and then fills it (<see cref="RestoreRun"/>).</summary>
/// <param name="store">The whole key-value store.</param>
internal sealed class SpreadRestore(
    IKeyStore store, GroupStores groups, LayoutOperations layouts, SpaceDirectory directory, TimeProvider clock)
{
    private static readonly TimeSpan SettleTimeout = TimeSpan.FromMinutes(2);

    private static readonly KevaFailure NotSettled = new(
        KevaError.NotReady, "The new parts do not serve yet; see keva spread --status. Nothing was restored, try again.");

    private static readonly KevaFailure InDoubt = new(
        KevaError.PreconditionFailed, "The cluster is being recovered, so nothing was restored. Use a new, empty cluster.");

    private static readonly KevaFailure HasVersionRules = new(
        KevaError.PreconditionFailed,
        "The cluster has rules for versions, so it is not empty. Remove them with keva kv versions drop. Nothing was restored.");

    /// <summary>The backup's rules for a cluster with this many parts. If the backup had no spread keys, all its keys are spread.</summary>
    public static LayoutRules RulesOf(BackupDescription backup, int parts)
    {
        var rules = backup.Rules is { } saved
            ? new LayoutRules(saved.Select(rule => rule.For(parts)))
            : Layout.FromSpaces(backup.Groups.Where(group => !group.IsPart).Select(space => space.Prefix)).Rules;
        return rules.Parts > 0 ? rules : LayoutPlanner.Spread(rules, "", "", parts, keep: ["akka-lease/", .. backup.Versioned ?? []]);
    }

    /// <summary>Checks the cluster, and founds the groups. This closes no key, and may be repeated.</summary>
    /// <param name="backup">The description of the backup.</param>
    /// <param name="force">Whether to accept a backup that lacks spaces or parts.</param>
    public async Task<KevaFailure?> PrepareAsync(BackupDescription backup, bool force)
    {
        if (!force && backup.Groups.Where(group => group.IsMissing).Select(group => group.Prefix).ToArray() is [_, ..] missing)
        {
            return new KevaFailure(
                KevaError.PreconditionFailed,
                $"The backup lacks the keys of {string.Join(", ", missing)}, and clients would take them for deleted. Nothing was done. "
                + "To do without these keys, add --yes (in HTTP: force=true).");
        }

        if ((await groups.Main.GetAsync(SystemKeys.Layout)).Error is { } failure)
        {
            return failure;
        }

        return directory.Table.Layout switch
        {
            { IsInDoubt: true } => InDoubt,
            { Slice.IsRestore: true } closed => RestoreRun.ValidateResume(closed, backup),
            _ => await ValidateEmptyAsync() ?? await ApplyRulesAsync(backup),
        };
    }

    /// <param name="backup">The backup, read up to the end of its description.</param>
    /// <param name="description">The description of the backup.</param>
    /// <param name="force">Whether to accept a backup that lacks spaces or parts.</param>
    /// <param name="cancellation">Cancelled if the client is gone.</param>
    /// <exception cref="IOException">The backup is incomplete or damaged.</exception>
    public async Task<KevaFailure?> RestoreAsync(
        BackupReader backup, BackupDescription description, bool force, CancellationToken cancellation) =>
        await PrepareAsync(description, force)
        ?? (directory.Table.Layout is { } layout and ({ IsSettled: true } or { Slice.IsRestore: true })
            ? await new RestoreRun(TransactAsync, ReadLayoutAsync, clock).RunAsync(layout, backup, description, cancellation)
            : NotSettled);

    private async Task<KevaFailure?> ValidateEmptyAsync()
    {
        var page = await store.ListAsync(new KeyRange { Limit = 1 });
        return page.Error
            ?? (page.Keys.Count > 0 ? RestoreRun.HasKeys : null)
            ?? (directory.Table.VersionRules.All.IsEmpty ? null : HasVersionRules);
    }

    private async Task<KevaFailure?> ApplyRulesAsync(BackupDescription backup)
    {
        var replicas = backup.Groups.Any(group => group.Replicas == Space.ManyReplicas) ? Space.ManyReplicas : Space.DefaultReplicas;
        var rules = RulesOf(backup, PartCount.For(groups.Main.View.Health.Members.Count, replicas));
        var emptied = new EmptiedSpaces(groups.Main, store, directory, clock);
        foreach (var name in rules.Map.Groups.Where(name => name.EndsWith('/')))
        {
            if (await emptied.RemoveBlockingAsync(Encoding.UTF8.GetBytes(name), mayHaveKeys: false) is { } failure)
            {
                return failure;
            }
        }

        var table = directory.Table;
        var spaces = rules.Map.Groups.Union(table.All.Select(space => space.Name), StringComparer.Ordinal)
            .Where(name => name.EndsWith('/'))
            .ToArray();
        if (spaces.FirstOrDefault(inner => spaces.Count(outer => inner.StartsWith(outer, StringComparison.Ordinal)) > 1) is { } nested)
        {
            return new KevaFailure(
                KevaError.PreconditionFailed,
                $"The space '{nested}' would be inside another one. Delete the spaces of this cluster first. Nothing was done.");
        }

        return (await layouts.ApplyAsync(table, new WantedLayout(rules, replicas), isDryRun: false)).Failure
            ?? (await directory.WaitUntilAsync(IsSettled, SettleTimeout, clock) ? null : NotSettled);

        bool IsSettled() => directory.Table.Layout is { IsSettled: true } layout && layout.Rules.IsSameAs(rules);
    }

    private async Task<Layout?> ReadLayoutAsync() =>
        (await groups.Main.GetAsync(SystemKeys.Layout)).Error is null ? directory.Table.Layout : null;

    private Task<WriteOutcome> TransactAsync(string group, Transaction transaction) =>
        directory.Table.FindGroup(group) is { } found
            ? groups.TransactAsync(found, transaction)
            : Task.FromResult(WriteOutcome.Failed(SpaceOperations.NoSuchSpace));
}
