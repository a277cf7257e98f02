using System.Text;
using Keva.Api;
using Keva.Journal.Checkpoints;
using Keva.Node.Copies;
using Keva.Node.Gateway;
using Keva.Node.Hosting;
using Keva.Store;
using Keva.Store.Layouts;

namespace Keva.Node.Placement.Backups;

/// <summary>Either a snapshot of the store at one revision, or the reason why there is none.</summary>
internal readonly record struct BackupOpening(ICheckpointSnapshot? Snapshot, KevaFailure? Failure)
{
    /// <summary>The spaces and parts of the cluster.</summary>
    public IReadOnlyList<BackupSpace>? Groups { get; init; }

    public Layout? Layout { get; init; }

    /// <summary>The description of a backup that has the snapshot.</summary>
    public BackupDescription Describe(ClusterView view, DateTimeOffset now)
    {
        var applied = Snapshot!.Metadata.Applied;
        var revision = Snapshot.Metadata.Revision;
        var whole = new BackupDescription(
            view.ClusterName, view.ClusterId ?? "", view.SelfName, now.UtcDateTime, revision, NodeVersion.Text)
        {
            Main = new LogEntryModel(applied.Term.Value, applied.Index.Value),
        };
        return whole.With(Groups ?? [], Layout);
    }
}

/// <summary>What a backup needs to know about one Raft group.</summary>
/// <param name="Prefix">The prefix of a space, or the name of a part; empty for group 0.</param>
/// <param name="OpenAsync">Opens a snapshot that has all writes that the group acknowledged before the call.</param>
internal sealed record BackupGroup(ReadOnlyMemory<byte> Prefix, Func<CancellationToken, Task<BackupOpening>> OpenAsync)
{
    public string Name => Encoding.UTF8.GetString(Prefix.Span);

    public uint Number { get; init; }

    /// <inheritdoc cref="BackupSpace.Replicas"/>
    public int Replicas { get; init; }

    /// <summary>Whether the group is known to have no majority, so that opening a snapshot would only run into a timeout.</summary>
    public bool IsStopped { get; init; }

    /// <summary>Whether this is a space that waits for its keys from a backup. No node has any of its keys.</summary>
    public bool AwaitsRestore { get; init; }
}

/// <summary>
/// Opens a snapshot that contains all writes that the cluster has acknowledged. Writes continue meanwhile, and do not change the snapshot.
/// If the cluster has several Raft groups, each group's data is captured at a different moment.
/// </summary>
/// <param name="service">Answers linearizable reads.</param>
/// <param name="groups">
/// The cluster's Raft groups, group 0 first, the others in the order of their prefixes. Empty before the node is part of a cluster.
/// </param>
/// <param name="layout">The layout as this node knows it; null if the cluster has none.</param>
/// <param name="holdMover">Holds the mover, or lets it go on (<see cref="MoveHold"/>).</param>
internal sealed class BackupSource(
    IKeyValueService service, Func<IReadOnlyList<BackupGroup>> groups, Func<Layout?> layout, Func<bool, Task> holdMover)
{
    /// <summary>A key for reads whose value does not matter. Every group serves it, whichever keys of users the group owns.</summary>
    public static readonly ReadOnlyMemory<byte> AnyKey = SystemKeys.Spaces;

    public static readonly KevaFailure NoData = new(KevaError.Joining, "This node has no data yet; ask another node.");

    private const int Attempts = 5;

    private static readonly KevaFailure Restoring = new(
        KevaError.PreconditionFailed, "A backup is being restored into this cluster, so it does not have all its keys yet.");

    private static readonly KevaFailure InDoubt = new(
        KevaError.NotReady,
        "The cluster was recovered, and does not know where its keys are until all spaces and parts serve: see keva space list.");

    private static readonly KevaFailure KeepsChanging = new(
        KevaError.NotReady, "Keys kept moving between Raft groups while the backup began; try again.");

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
                if (failure is null && layout() is { IsSettled: false } moving && (failure = WhyNot(moving)) is null)
                {
                    isHeld = true;
                    await holdMover(true);
                }

                var before = layout();
                if ((failure ??= WhyNot(before)) is not null)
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

    private static KevaFailure? WhyNot(Layout? present)
    {
        if (present is { Slice.IsRestore: true })
        {
            return Restoring;
        }

        return present is { IsInDoubt: true } ? InDoubt : null;
    }

    /// <summary>
    /// Returns null if the layout has changed meanwhile. Otherwise each owner had all its keys when its snapshot was opened, even those of
    /// a closed slice: a group deletes them only under a later layout.
    /// </summary>
    private async Task<BackupOpening?> OpenUnlessMovedAsync(Layout? before, bool skipsUnavailable, CancellationToken cancellation)
    {
        var opening = await OpenGroupsAsync(before, skipsUnavailable, cancellation);
        var failure = opening.Snapshot is null || (opening.Groups is null && before is null && layout() is null)
            ? null
            : (await service.GetAsync(AnyKey)).Error;
        if (failure is null && layout()?.Number == before?.Number)
        {
            return opening;
        }

        opening.Snapshot?.Dispose();
        return failure is null ? null : new BackupOpening(null, failure);
    }

    private async Task<BackupOpening> OpenGroupsAsync(Layout? present, bool skipsUnavailable, CancellationToken cancellation)
    {
        var named = present?.Groups.Append("").ToHashSet(StringComparer.Ordinal);
        var opened = new List<(string Name, ICheckpointSnapshot Snapshot)>();
        var listed = new List<BackupSpace>();
        try
        {
            foreach (var group in groups().Where(group => named?.Contains(group.Name) != false))
            {
                var isOptional = group.AwaitsRestore || (skipsUnavailable && !group.Prefix.IsEmpty);
                var opening = isOptional && (group.IsStopped || group.AwaitsRestore) ? default : await group.OpenAsync(cancellation);
                if (opening.Snapshot is { } snapshot)
                {
                    opened.Add((group.Name, snapshot));
                }
                else if (!isOptional)
                {
                    return opening;
                }

                if (!group.Prefix.IsEmpty)
                {
                    var applied = opening.Snapshot?.Metadata.Applied;
                    listed.Add(BackupSpace.Of(group.Prefix, group.Number, applied) with { Replicas = group.Replicas });
                }
            }

            var whole = opened.Count switch
            {
                0 => null,
                1 when present is null => opened[0].Snapshot,
                _ => new MergedSnapshot([.. opened], present),
            };
            opened.Clear();
            return new BackupOpening(whole, whole is null ? NoData : null) { Groups = listed.Count > 0 ? listed : null, Layout = present };
        }
        finally
        {
            opened.ForEach(one => one.Snapshot.Dispose());
        }
    }
}
