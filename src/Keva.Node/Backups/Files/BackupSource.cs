using System.Text;
using Keva.Api;
using Keva.Journal.Checkpoints;
using Keva.Node.Backups.Transfer;
using Keva.Node.Base;
using Keva.Node.Base.Text;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Raft;
using Keva.Store;
using Keva.Store.Layouts;
using Keva.Store.Spaces;
using Keva.Store.Versions;

namespace Keva.Node.Backups.Files;

/// <summary>Either a snapshot of the store at one revision, or the reason why there is none.</summary>
internal readonly record struct BackupOpening(ICheckpointSnapshot? Snapshot, KevaFailure? Failure)
{
    /// <summary>Of one group: the last entry of which the snapshot has changes; null if that is the snapshot's applied entry.</summary>
    public EntryId? UpperBound { get; init; }

    /// <summary>Of a whole backup: each <see cref="UpperBound"/>, by the name of its group.</summary>
    public IReadOnlyDictionary<string, LogEntryModel>? UpperBounds { get; init; }

    /// <summary>The spaces and parts of the cluster.</summary>
    public IReadOnlyList<BackupSpace>? Groups { get; init; }

    public Layout? Layout { get; init; }

    /// <summary>Whether the cluster's groups share one order of revisions.</summary>
    public bool IsOrdered { get; init; }

    /// <summary>The prefixes that have a rule for versions.</summary>
    public IReadOnlyList<string>? Versioned { get; init; }

    /// <summary>The description of a backup that has the snapshot.</summary>
    public BackupDescription Describe(ClusterView view, DateTimeOffset now)
    {
        var applied = Snapshot!.Metadata.Applied;
        var revision = Snapshot.Metadata.Revision;
        var whole = new BackupDescription(
            view.ClusterName, view.ClusterId ?? "", view.SelfName, now.UtcDateTime, revision, NodeVersion.Text)
        {
            Main = new LogEntryModel(applied.Term.Value, applied.Index.Value),
            Ordered = IsOrdered ? true : null,
            UpperBounds = IsOrdered ? UpperBounds : null,
        };
        return whole.With(Groups ?? [], Layout).WithVersioned(Versioned ?? []);
    }
}

/// <summary>Opens a snapshot that has all writes that the group acknowledged before the call.</summary>
/// <param name="revision">The revision at which the snapshot shows the keys; 0 for any. The group may reach it only later.</param>
internal delegate Task<BackupOpening> OpenSnapshotAt(long revision, CancellationToken cancellation);

/// <summary>What a backup needs to know about one Raft group.</summary>
/// <param name="Prefix">The prefix of a space, or the name of a part; empty for group 0.</param>
/// <param name="ProbeAsync">Reads from the group, and returns why that fails. Null if the backup need not check the group first.</param>
internal sealed record BackupGroup(ReadOnlyMemory<byte> Prefix, OpenSnapshotAt OpenAsync, Func<Task<KevaFailure?>>? ProbeAsync)
{
    public string Name => Encoding.UTF8.GetString(Prefix.Span);

    public uint Number { get; init; }

    /// <inheritdoc cref="BackupSpace.Replicas"/>
    public int Replicas { get; init; }

    /// <summary>Whether this is a space that waits for its keys from a backup. No node has any of its keys.</summary>
    public bool AwaitsRestore { get; init; }
}

/// <summary>
/// Opens a snapshot that contains all writes that the cluster has acknowledged. Writes continue meanwhile, and do not change the snapshot.
/// All Raft groups are shown at one revision, unless each still counts its own revisions.
/// </summary>
/// <param name="service">Answers linearizable reads.</param>
/// <param name="groups">
/// The cluster's Raft groups, group 0 first, the others in the order of their prefixes. Empty before the node is part of a cluster.
/// </param>
/// <param name="layout">The layout as this node knows it; null if the cluster has none.</param>
/// <param name="holdMover">Holds the mover, or lets it continue (<see cref="MoveHold"/>).</param>
internal sealed class BackupSource(
    IKeyStore service, Func<IReadOnlyList<BackupGroup>> groups, Func<Layout?> layout, Func<bool, Task> holdMover)
{
    /// <summary>A key for reads whose value does not matter. Every group serves it, whichever keys of users the group owns.</summary>
    public static readonly ReadOnlyMemory<byte> AnyKey = SystemKeys.Spaces;

    public static readonly KevaFailure NoData = new(KevaError.Joining, "This node has no data yet; ask another node.");

    private const int Attempts = 5;

    // How far ahead the revision of each try lies (see BackupRevision).
    private static readonly TimeSpan[] LeadTimes =
        [TimeSpan.Zero, TimeSpan.FromSeconds(0.5), TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(6)];

    private static readonly KevaFailure Restoring = new(
        KevaError.PreconditionFailed, "A backup is being restored into this cluster, so it does not have all its keys yet.");

    private static readonly KevaFailure InDoubt = new(
        KevaError.NotReady,
        "The cluster was recovered, and does not know where its keys are until all spaces and parts serve: see keva space list.");

    private static readonly KevaFailure KeepsChanging = new(
        KevaError.NotReady, "Keys kept moving between Raft groups while the backup began; try again.");

    /// <summary>Without this, each group is shown at a revision of its own.</summary>
    public BackupRevision? Revisions { get; init; }

    public required Func<VersionRules> VersionRules { get; init; }

    public static KevaFailure GroupFailure(string group, KevaFailure failure) => group == RaftGroup.MainName ? failure : failure with
    {
        Message = $"The backup failed, because it needs {NameList.JoinSpaces([group])}: {failure.Message.TrimEnd('.')}.",
    };

    /// <param name="skipsUnavailable">Whether to leave out the spaces and parts that do not serve, instead of failing.</param>
    /// <param name="cancellation">Cancels the opening.</param>
    public async Task<BackupOpening> OpenAsync(bool skipsUnavailable, CancellationToken cancellation)
    {
        var isHeld = false;
        try
        {
            for (var attempt = 0; attempt < Attempts; attempt++)
            {
                // A node that lags behind may not know all groups yet. After this linearizable read, it knows every group in which a write
                // was acknowledged.
                var failure = (await service.GetAsync(AnyKey)).Error;
                if (failure is null && layout() is { IsSettled: false } moving && (failure = ValidateLayout(moving)) is null)
                {
                    isHeld = true;
                    await holdMover(true);
                }

                var before = layout();
                if ((failure ??= ValidateLayout(before)) is not null)
                {
                    return new BackupOpening(null, failure);
                }

                if (await OpenUnlessMovedAsync(before, skipsUnavailable, cancellation) is { } opening)
                {
                    return opening;
                }
            }

            return new BackupOpening(null, KeepsChanging);
        }
        finally
        {
            await (isHeld ? holdMover(false) : Task.CompletedTask);
        }
    }

    private static KevaFailure? ValidateLayout(Layout? present)
    {
        if (present is { Slice.IsRestore: true })
        {
            return Restoring;
        }

        return present is { IsInDoubt: true } ? InDoubt : null;
    }

    /// <summary>
    /// Returns null if the layout has changed meanwhile. Otherwise each owner had all its keys when its snapshot was opened, even those of
    /// a closed slice: a group deletes them only under a later layout. Without a layout, the list of groups says who the owners are.
    /// </summary>
    private async Task<BackupOpening?> OpenUnlessMovedAsync(Layout? before, bool skipsUnavailable, CancellationToken cancellation)
    {
        uint[] numbers = [.. groups().Select(group => group.Number)];
        var rules = VersionRules();
        var opening = await OpenGroupsAsync(before, skipsUnavailable, cancellation);
        var failure = opening.Snapshot is null || (opening.Groups is null && before is null && layout() is null)
            ? null
            : (await service.GetAsync(AnyKey)).Error;
        var hasSameGroups = before is not null || groups().Select(group => group.Number).SequenceEqual(numbers);

        // Equal rules would not do: the snapshot may have a rule that was made and dropped meanwhile.
        var hasSameRules = ReferenceEquals(VersionRules(), rules);
        if (failure is null && layout()?.Number == before?.Number && hasSameGroups && hasSameRules)
        {
            return opening.Snapshot is null ? opening : opening with { Versioned = rules.Prefixes };
        }

        opening.Snapshot?.Dispose();
        return failure is null ? null : new BackupOpening(null, failure);
    }

    /// <summary>A group is unavailable only if it has no known majority, and also fails a read. A busy group may do either.</summary>
    private async Task<BackupOpening> OpenGroupsAsync(Layout? present, bool skipsUnavailable, CancellationToken cancellation)
    {
        var named = present?.Groups.Append(RaftGroup.MainName).ToHashSet(StringComparer.Ordinal);
        var opening = default(BackupOpening);
        foreach (var lead in LeadTimes)
        {
            cancellation.ThrowIfCancellationRequested();
            var all = groups().Where(group => named?.Contains(group.Name) != false).ToArray();
            var probes = await Task.WhenAll(all.Where(group => !group.AwaitsRestore)
                .Select(async group => (Group: group, Failure: group.ProbeAsync is null ? null : await group.ProbeAsync())));
            if (!skipsUnavailable && probes.FirstOrDefault(probe => probe.Failure is not null) is ({ } needed, { } reason))
            {
                var advice = "To back up the rest, add --skip-unavailable (in HTTP: ?skip-unavailable=true)";
                return new BackupOpening(
                    null, GroupFailure(needed.Name, reason with { Message = $"{reason.Message.TrimEnd('.')}. {advice}" }));
            }

            var asked = probes.Where(probe => probe.Failure is null).Select(probe => probe.Group).ToArray();
            opening = await OpenTogetherAsync(all, asked, present, lead, cancellation);
            if (opening.Failure?.Error is not (KevaError.NotReady or KevaError.NoLeader or KevaError.Busy)
                || layout()?.Number != present?.Number)
            {
                break;
            }
        }

        return opening;
    }

    /// <summary>Fails unless each of the asked groups opens.</summary>
    private async Task<BackupOpening> OpenTogetherAsync(
        BackupGroup[] all, BackupGroup[] asked, Layout? present, TimeSpan lead, CancellationToken cancellation)
    {
        var point = asked.Length == 0 || Revisions is null ? null : await Revisions.ChooseAsync(asked, lead);
        if (asked.FirstOrDefault(group => point?.Failures.ContainsKey(group.Name) == true) is { } needed)
        {
            return new BackupOpening(null, GroupFailure(needed.Name, point!.Failures[needed.Name]));
        }

        var openings = all.Select(group => asked.Contains(group)
            ? group.OpenAsync(point?.Revision ?? 0, cancellation)
            : Task.FromResult(default(BackupOpening))).ToArray();
        if (point is not null && lead > TimeSpan.Zero)
        {
            await Revisions!.AdvanceAsync(asked, point.Revision, lead);
        }

        var whole = default(BackupOpening);
        try
        {
            var opened = all.Zip(await Task.WhenAll(openings)).ToArray();
            return whole = opened.FirstOrDefault(one => one.Second.Snapshot is null && asked.Contains(one.First)) is ({ }, var failed)
                ? failed
                : Merge(opened, present) with { IsOrdered = point is not null };
        }
        finally
        {
            foreach (var opening in openings.Where(opening => whole.Snapshot is null && opening.IsCompletedSuccessfully))
            {
                (await opening).Snapshot?.Dispose();
            }
        }
    }

    private static BackupOpening Merge((BackupGroup Group, BackupOpening Opening)[] all, Layout? present)
    {
        BackupSpace[] listed =
        [
            .. all.Where(one => !one.Group.Prefix.IsEmpty).Select(one =>
                BackupSpace.Of(one.Group.Prefix, one.Group.Number, one.Opening.Snapshot?.Metadata.Applied) with
                {
                    Replicas = one.Group.Replicas,
                }),
        ];
        var opened = all.Where(one => one.Opening.Snapshot is not null).Select(one => (one.Group.Name, one.Opening.Snapshot!)).ToArray();
        var whole = opened switch
        {
            [] => null,
            [var (_, only)] when present is null => only,
            _ => new MergedSnapshot(opened, present),
        };
        var bounds = new Dictionary<string, LogEntryModel>(StringComparer.Ordinal);
        foreach (var (group, opening) in all)
        {
            if (opening.UpperBound is { } bound)
            {
                bounds[group.Name] = new LogEntryModel(bound.Term.Value, bound.Index.Value);
            }
        }

        return new BackupOpening(whole, whole is null ? NoData : null)
        {
            Groups = listed.Length > 0 ? listed : null,
            Layout = present,
            UpperBounds = bounds,
        };
    }
}
