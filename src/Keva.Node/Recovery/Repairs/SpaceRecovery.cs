using System.Text;
using Akka.Actor;
using Akka.Hosting;
using Keva.Journal;
using Keva.Journal.Checkpoints;
using Keva.Node.Backups.Files;
using Keva.Node.Base.Text;
using Keva.Node.Contracts;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Group.Requests;
using Keva.Node.Placement.Counters;
using Keva.Node.Placement.Replicas;
using Keva.Node.Recovery.Restores;
using Keva.Node.Routing;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Recovery.Repairs;

/// <summary>
/// Brings a space or a part back, from its best surviving replica or from a backup. In both cases, a new Raft group takes over. The group
/// begins with one member, and refuses all requests until that member has the data (<see cref="SpaceRefill"/>).
/// </summary>
/// <param name="cluster">The cluster's main Raft group (group 0), which keeps the table of spaces.</param>
/// <param name="operations">Creates and deletes spaces.</param>
/// <param name="directory">The existing spaces.</param>
/// <param name="actors">The node's actors.</param>
/// <param name="clock">The time of day, for the jump of revisions.</param>
internal sealed class SpaceRecovery(
    IKeyStore cluster, SpaceOperations operations, SpaceDirectory directory, IReadOnlyActorRegistry actors, TimeProvider clock)
{
    // No entry of the new group's log has this index.
    private static readonly EntryId Restored = new(new LogIndex(1), new Term(1));

    private static readonly TimeSpan OpenTimeout = TimeSpan.FromSeconds(30);

    private static readonly KevaFailure NotOpened = new(
        KevaError.NotReady, "This node could not open the space's checkpoint in time; try again.");

    private static readonly KevaFailure NoSurvivor = new(
        KevaError.PreconditionFailed,
        "No replica of the space is left. Restore it from a backup (keva restore FILE --space PREFIX), or delete it with --force.");

    private static readonly KevaFailure InUse = new(KevaError.PreconditionFailed, "The space serves, and has keys. Nothing was done.");

    private static readonly KevaFailure NoSurvivorWithLayout = new(
        KevaError.PreconditionFailed,
        "No replica is left. Restore the keys from a backup (keva restore FILE --space NAME), "
        + "or give them up (keva space rebuild NAME --empty).");

    private static readonly KevaFailure PartServes = new(
        KevaError.PreconditionFailed, "The part serves. Nothing was done. To add only the keys that the part lacks, add --missing.");

    private static readonly KevaFailure NotInMain = new(
        KevaError.PreconditionFailed,
        "The keys with this prefix are spread, or are moving, so no space can be restored there. Nothing was done. "
        + "First create the space: keva space create PREFIX --move-keys.");

    private static readonly KevaFailure LayoutHidden = new(
        KevaError.ChangeUnderWay,
        "Another group is being rebuilt, and may know of further keys that belong here. Nothing was done; try again when it serves.");

    private static readonly KevaFailure ConcurrentChange =
        new(KevaError.ChangeUnderWay, "Somebody else has just changed the space; try again.");

    public required ReplicaSurvey Replicas { get; init; }

    public required ClusterViewHolder Views { get; init; }

    private Layout Layout => directory.Table.Layout;

    /// <summary>Finds the surviving replicas. Unless this is a dry run, then begins to rebuild the space from the best one.</summary>
    /// <param name="prefix">The space or part.</param>
    /// <param name="isDryRun">Whether to change nothing.</param>
    /// <param name="mayBeEmpty">With a layout: whether the group may begin again without the keys that no survivor has.</param>
    public async Task<(LostSpace? Lost, KevaFailure? Failure)> RebuildAsync(byte[] prefix, bool isDryRun, bool mayBeEmpty = false)
    {
        var (counter, failure) = await ReadCounterAsync();
        if (failure is not null || Find(prefix) is not { } space)
        {
            return (null, failure ?? SpaceOperations.NoSuchSpace);
        }

        var refill = directory.Table.RefillOf(space);
        if (IsBeingRebuilt(space))
        {
            return (null, new KevaFailure(KevaError.ChangeUnderWay, "The space is being rebuilt already."));
        }

        // A group that waits for its data has never run, so no node has a replica.
        var lost = refill is null ? await Replicas.SurveyAsync(space) : new LostSpace(space, cluster.View, [], Layout);
        if (((refill is null ? lost.ValidateReplace() : null) ?? ValidateSurvivor(lost, mayBeEmpty)) is { } refusal)
        {
            return (null, refusal);
        }

        if (isDryRun)
        {
            return (lost, null);
        }

        failure = await WriteAsync(Refill(space, counter, lost.Best?.Node.Id ?? cluster.View.Self, isOrigin: lost.Best is not null));
        return (lost, failure ?? (lost.Best is null ? await FillEmptyAsync(prefix, counter) : null));
    }

    /// <summary>Why the space cannot be restored from this backup; null if it can. Changes nothing.</summary>
    /// <param name="prefix">The space.</param>
    /// <param name="backup">The description of the backup.</param>
    /// <param name="force">Whether to give up a surviving replica that may be newer than the backup.</param>
    public async Task<KevaFailure?> ValidateRestoreAsync(byte[] prefix, BackupDescription backup, bool force)
    {
        var saved = backup.Groups.FirstOrDefault(space => space.Prefix == Encoding.UTF8.GetString(prefix));
        if (saved is { IsMissing: true })
        {
            return new KevaFailure(KevaError.BadRequest, $"The backup lacks this {(saved.IsPart ? "part" : "space")}. Nothing was done.");
        }

        if (Find(prefix) is not { } space)
        {
            if (Home.IsPartName(prefix))
            {
                return SpaceOperations.NoSuchSpace;
            }

            // Group 0 refuses a space inside another one.
            return directory.Table.Overlapping(prefix).Any() || Layout.StaysInMain(KeyInterval.ForPrefix(prefix)) ? null : NotInMain;
        }

        if (Layout.IsInDoubt && directory.Table.All.Any(other => other.Group != space.Group && IsBeingRebuilt(other)))
        {
            return LayoutHidden;
        }

        if (directory.Table.RefillOf(space) is { Origin: null })
        {
            return null;
        }

        var isRebuilding = directory.Table.RefillOf(space) is not null;
        if (!isRebuilding && !space.IsPart
            && Views.Evaluate().Spaces.Any(health => health.Group == space.Group && health.HasMajority != false)
            && await operations.IsEmptyAsync(prefix) is { } isEmpty)
        {
            return isEmpty ? null : InUse;
        }

        var lost = isRebuilding ? null : await Replicas.SurveyAsync(space);
        if (space.IsPart && lost?.Survivors.Any(survivor => survivor.Status.Leader is not null) == true)
        {
            return PartServes;
        }

        return lost?.ValidateReplace() ?? (force ? null : await ValidateCoverageAsync(lost, backup, saved));
    }

    /// <summary>
    /// Replaces the space with its keys in a backup, or creates the space. If the backup breaks off, the space keeps waiting for its keys.
    /// </summary>
    /// <param name="prefix">The space.</param>
    /// <param name="backup">The backup, read up to the end of its description.</param>
    /// <param name="description">The description of the backup.</param>
    /// <param name="force">Whether to give up a surviving replica that may be newer than the backup.</param>
    /// <param name="cancellation">Cancelled if the client is gone.</param>
    /// <exception cref="IOException">The backup is incomplete or damaged, or the disk cannot be written.</exception>
    public async Task<KevaFailure?> RestoreAsync(
        byte[] prefix, BackupReader backup, BackupDescription description, bool force, CancellationToken cancellation)
    {
        var (space, failure) = await ReplaceAsync(prefix, description, force);
        var revision = RestoredRevision.After(description.Revision, clock.GetUtcNow(), description.TakenAt);
        return space is null ? failure : await FillAsync(space, backup, revision, cancellation);
    }

    /// <summary>Returns null if the backup certainly has all writes of the surviving replicas.</summary>
    /// <param name="lost">Null while the space is being rebuilt.</param>
    private async Task<KevaFailure?> ValidateCoverageAsync(LostSpace? lost, BackupDescription backup, BackupSpace? saved)
    {
        var isOwn = backup.ClusterId == cluster.View.ClusterId
            || (await FormerClusters.ReadAsync(cluster)).Contains(backup.ClusterId, StringComparer.Ordinal);
        if (lost is { Best: null }
            || (isOwn && saved is not null && backup.HasAllKeysOf(saved.Prefix) && lost?.IsCoveredBy(saved.Group, saved.Applied) == true))
        {
            return null;
        }

        return new KevaFailure(
            KevaError.QuorumAtRisk,
            $"A replica of the space has survived, and may be newer than the backup{(isOwn ? "" : ", which is of another cluster")}. "
            + "Nothing was done. To keep the replica, use keva space rebuild. "
            + "To replace it with the backup, add --yes (in HTTP: force=true).");
    }

    private KevaFailure? ValidateSurvivor(LostSpace lost, bool mayBeEmpty) => lost.Best switch
    {
        null when !directory.Features.HasLayout => NoSurvivor,
        _ when mayBeEmpty => null,
        null => NoSurvivorWithLayout,
        var best when lost.LacksMovedKeys(best) => new KevaFailure(
            KevaError.PreconditionFailed,
            $"The replica on {best.Node.Name} has only {CountText.Of(best.Status.Content!.Keys, "key")}: it has missed keys that moved "
            + $"in later. Nothing was done. Restore the keys from a backup (keva restore FILE --space {lost.Space.Name}), "
            + $"or give up the missing keys (keva space rebuild {lost.Space.Name} --empty)."),
        _ => null,
    };

    private async Task<KevaFailure?> FillEmptyAsync(byte[] prefix, GroupCounter counter)
    {
        try
        {
            return Find(prefix) is { } space && space.Group == counter.Next
                ? await FillAsync(space, backup: null, revision: 0, CancellationToken.None)
                : ConcurrentChange;
        }
        catch (StorageException exception)
        {
            return new KevaFailure(KevaError.NotReady, $"This node could not write the new checkpoint; try again. {exception.Message}");
        }
    }

    /// <summary>Writes the first checkpoint of a group that waits for its keys on this node.</summary>
    private async Task<KevaFailure?> FillAsync(Space space, BackupReader? backup, long revision, CancellationToken cancellation)
    {
        var spaces = actors.Get<SpacesActor>();
        if (await spaces.AskWithinAsync<ICheckpointStore>(new OpenRefill(space.Group), OpenTimeout, clock) is not { } checkpoints)
        {
            return NotOpened;
        }

        var latest = await Replicas.FindLatestLayoutAsync();
        using var checkpoint = await CheckpointBuilder.BeginAsync(checkpoints).WaitAsync(cancellation);

        // No key moves into or out of a group that does not answer, so this layout stays right about the group's keys.
        var table = directory.Table;
        var view = cluster.View;
        var added = 0L;
        while (backup is not null && await backup.ReadAsync(cancellation) is { } records)
        {
            var kept = LiveRecordsOf(records, space, table.Layout, latest);
            added += kept.Sum(record => RecordCharge.Of(record));
            if (view.FindMember(view.Self)?.Capacity is { } capacity && added > capacity.FreeBytes)
            {
                return StoreFullErrors.ForRestore(view.SelfName, capacity);
            }

            await checkpoint.AddAsync(kept).WaitAsync(cancellation);
        }

        revision = Math.Max(revision, space.Start.Revision);
        if (GroupsWithoutLayout.LayoutToCopy(table) is { } layout)
        {
            var record = LayoutRecord.Create(space.Name, layout.IsInDoubt ? layout.InDoubt() : layout, revision);
            await checkpoint.AddAsync([record]).WaitAsync(cancellation);
        }

        await checkpoint.InstallAsync(Restored, revision, SpaceMembers.Known(space)).WaitAsync(cancellation);
        spaces.Tell(new RefillDone(space.Group));
        return null;
    }

    /// <summary>Makes the prefix a space that waits for its keys on this node.</summary>
    private async Task<(Space? Space, KevaFailure? Failure)> ReplaceAsync(byte[] prefix, BackupDescription description, bool force)
    {
        // The final write succeeds only if the space is still as it was before the checks.
        var (counter, failure) = await ReadCounterAsync();
        var old = Find(prefix);
        failure ??= await ValidateRestoreAsync(prefix, description, force);
        if (failure is null && old is not null && directory.Table.RefillOf(old) is null
            && (await Replicas.SurveyAsync(old)).ValidateReplace() is { } live)
        {
            // The space serves, but is empty. Its group must end before another group takes over.
            failure = !old.IsPart && await operations.IsEmptyAsync(prefix) == true ? await operations.DeleteAsync(prefix) : live;
            old = null;
        }

        if (failure is null && old is null && (failure = await operations.PrepareAsync(prefix)) is null)
        {
            (counter, failure) = await ReadCounterAsync();
        }

        failure ??= await WriteAsync(old is null
            ? SpaceChanges.CreateForRefill(prefix, counter, SingleVoter(cluster.View.Self))
            : Refill(old, counter, cluster.View.Self, isOrigin: false));
        return failure is null && Find(prefix) is { } space && space.Group == counter.Next
            ? (space, null)
            : (null, failure ?? ConcurrentChange);
    }

    private Transaction Refill(Space old, GroupCounter counter, NodeId first, bool isOrigin)
    {
        // A move raises a group's revisions to those of the group from which the keys come, and that may have been any group.
        var table = directory.Table;
        var known = table.All.Select(space => space.Start.Revision).Append(old.Start.Revision).Append(table.LayoutRevision).Max();
        return SpaceChanges.Refill(
            old, counter, SingleVoter(first), RevisionAfter(known), isOrigin, GroupsWithoutLayout.StepsToReopen(table));
    }

    private bool IsBeingRebuilt(Space space) =>
        directory.Table.RefillOf(space) is { Origin: not null } refill && cluster.View.IsMember(new NodeId(refill.Node));

    private Space? Find(byte[] name) => operations.FindExactly(name);

    private List<KeyValueRecord> LiveRecordsOf(BackupRecords records, Space space, Layout layout, Layout latest)
    {
        var now = clock.GetUtcNow().ToUnixTimeMilliseconds();
        var name = space.Name;
        var kept = new List<KeyValueRecord>();
        foreach (var record in records)
        {
            if (record.IsOfUser && record.TimeToLiveAt(now) is not null && IsOwn(record.Key))
            {
                kept.Add(record.ToState());
            }
        }

        return kept;

        // If the layout is in doubt, keys may have arrived already. The group deletes the others when it adopts the next layout.
        bool IsOwn(ReadOnlySpan<byte> key) => layout.OwnerOf(key) == name
            || (layout.IsInDoubt && (layout.Rules.Map.At(key).OwnerOf(key) == name || latest.OwnerOf(key) == name));
    }

    // The lost group may have taken its revisions from the nodes' counters.
    private long RevisionAfter(long revision) =>
        RestoredRevision.After(Math.Max(revision, directory.Revisions.Now), clock.GetUtcNow());

    private ClusterConfiguration SingleVoter(NodeId node) => SpacePlacement.Configure(cluster.View, [node]);

    /// <summary>This read is linearizable, so this node's table of spaces is up to date afterwards.</summary>
    private async Task<(GroupCounter Counter, KevaFailure? Failure)> ReadCounterAsync()
    {
        var read = await cluster.GetAsync(SystemKeys.Spaces);
        return (GroupCounter.Of(read), read.Error);
    }

    private async Task<KevaFailure?> WriteAsync(Transaction change)
    {
        var outcome = await cluster.TransactAsync(change);
        return outcome.Error ?? SpaceOperations.ValidateChanged(outcome);
    }
}
