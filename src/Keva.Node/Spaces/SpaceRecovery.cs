using System.Buffers.Binary;
using System.Text;
using Akka.Actor;
using Akka.Hosting;
using Keva.Journal.Checkpoints;
using Keva.Node.Backups;
using Keva.Node.Base;
using Keva.Node.Copies;
using Keva.Node.Gateway;
using Keva.Node.Remoting;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Node.Spaces;

/// <summary>
/// Brings a space back, from its best surviving replica or from a backup. In both cases, a new Raft group takes over the prefix. The group
/// begins with one member, and refuses all requests until that member has the data (<see cref="SpaceSeed"/>).
/// </summary>
/// <param name="cluster">The cluster's main Raft group (group 0), which keeps the table of spaces.</param>
/// <param name="operations">Creates and deletes spaces.</param>
/// <param name="directory">The existing spaces.</param>
/// <param name="actors">The node's actors.</param>
/// <param name="clock">The time of day, for the jump of revisions.</param>
internal sealed class SpaceRecovery(
    IKeyValueStore cluster, SpaceOperations operations, SpaceDirectory directory, IReadOnlyActorRegistry actors, TimeProvider clock)
{
    // No entry of the new group's log has this index.
    private static readonly EntryId Restored = new(new LogIndex(1), new Term(1));

    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan OpenTimeout = TimeSpan.FromSeconds(30);

    private static readonly SpaceStatus NoAnswer = SpaceStatus.Unknown(new KevaFailure(KevaError.NotReady, "The node does not answer."));

    private static readonly KevaFailure NoSurvivor = new(
        KevaError.PreconditionFailed,
        "No replica of the space is left. Restore it from a backup (keva restore FILE --space PREFIX), or delete it with --force.");

    private static readonly KevaFailure InUse = new(KevaError.PreconditionFailed, "The space serves, and has keys. Nothing was done.");

    /// <summary>Finds the surviving replicas. Unless this is a dry run, then begins to rebuild the space from the best one.</summary>
    public async Task<(LostSpace? Lost, KevaFailure? Failure)> RebuildAsync(byte[] prefix, bool isDryRun)
    {
        var (counter, failure) = await ReadCounterAsync();
        if (failure is not null || operations.FindExactly(prefix) is not { } space)
        {
            return (null, failure ?? SpaceOperations.NoSuchSpace);
        }

        if (directory.Table.SeedOf(space) is { } seed)
        {
            return (null, seed.Origin is not null && cluster.View.IsMember(new NodeId(seed.Node))
                ? new KevaFailure(KevaError.ChangeUnderWay, "The space is being rebuilt already.")
                : NoSurvivor);
        }

        var lost = await SurveyAsync(space);
        if ((lost.WhyNotReplace() ?? (lost.Best is null ? NoSurvivor : null)) is { } refusal)
        {
            return (null, refusal);
        }

        var change = SpaceChanges.Reseed(space, counter, Alone(lost.Best!.Node.Id), RevisionAfter(space.Start.Revision), isOrigin: true);
        return (lost, isDryRun ? null : await WriteAsync(change));
    }

    /// <summary>Why the space cannot be restored from this backup; null if it can. Changes nothing.</summary>
    /// <param name="prefix">The space.</param>
    /// <param name="backup">The description of the backup.</param>
    /// <param name="force">Whether to give up a surviving replica that may be newer than the backup.</param>
    public async Task<KevaFailure?> WhyNotRestoreAsync(byte[] prefix, BackupDescription backup, bool force)
    {
        var saved = backup.Spaces?.FirstOrDefault(space => space.Prefix == Encoding.UTF8.GetString(prefix));
        if (saved is { IsMissing: true })
        {
            return new KevaFailure(KevaError.BadRequest, "The backup lacks this space. Nothing was done.");
        }

        if (operations.FindExactly(prefix) is not { } space || directory.Table.SeedOf(space) is { Origin: null })
        {
            return null;
        }

        var isRebuilding = directory.Table.SeedOf(space) is not null;
        if (!isRebuilding && cluster.View.JudgeSpaces().Any(judged => judged.Group == space.Group && judged.HasMajority != false)
            && await operations.IsEmptyAsync(prefix) is { } isEmpty)
        {
            return isEmpty ? null : InUse;
        }

        var lost = isRebuilding ? null : await SurveyAsync(space);
        return lost?.WhyNotReplace() ?? (force || lost?.IsCoveredBy(saved?.Group ?? 0, saved?.Applied ?? default) == true
            ? null
            : new KevaFailure(
                KevaError.QuorumAtRisk,
                "A replica of the space has survived, and may be newer than the backup. Nothing was done. To keep the replica, use "
                + "keva space rebuild. To replace it with the backup, add --yes (in HTTP: force=true)."));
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
        var revision = RevisionAfter(description.Revision);
        var (space, failure) = await ReplaceAsync(prefix, description, force);
        if (space is null)
        {
            return failure;
        }

        var spaces = actors.Get<SpacesActor>();
        var checkpoints = await spaces.Ask<ICheckpointStore>(new OpenSeed(space.Group), OpenTimeout, cancellation);
        using var checkpoint = await NewCheckpoint.BeginAsync(checkpoints).WaitAsync(cancellation);
        var (view, added) = (cluster.View, 0L);
        while (await backup.ReadAsync(cancellation) is { } records)
        {
            var kept = LiveRecordsOf(records, prefix);
            added += kept.Sum(record => RecordCharge.Of(record));
            if (view.FindMember(view.Self)?.Capacity is { } capacity && added > capacity.Room)
            {
                return FullStore.On(view.SelfName, capacity);
            }

            await checkpoint.AddAsync(kept).WaitAsync(cancellation);
        }

        revision = Math.Max(revision, space.Start.Revision);
        await checkpoint.InstallAsync(Restored, revision, SpaceMembers.Known(space)).WaitAsync(cancellation);
        spaces.Tell(new SeedPlanted(space.Group));
        return null;
    }

    /// <summary>Makes the prefix a space that waits for its keys on this node.</summary>
    private async Task<(Space? Space, KevaFailure? Failure)> ReplaceAsync(byte[] prefix, BackupDescription description, bool force)
    {
        // The final write succeeds only if the space is still as it was before the checks.
        var (counter, failure) = await ReadCounterAsync();
        var old = operations.FindExactly(prefix);
        failure ??= await WhyNotRestoreAsync(prefix, description, force);
        if (failure is null && old is not null && directory.Table.SeedOf(old) is null
            && (await SurveyAsync(old)).WhyNotReplace() is { } live)
        {
            // The space serves, but is empty. Its group must end before another group takes over.
            (old, failure) = (null, await operations.IsEmptyAsync(prefix) == true ? await operations.DeleteAsync(prefix) : live);
        }

        if (failure is null && old is null && (failure = await operations.PrepareAsync(prefix)) is null)
        {
            (counter, failure) = await ReadCounterAsync();
        }

        var first = failure is null ? Alone(cluster.View.Self) : null;
        failure ??= await WriteAsync(old is null
            ? SpaceChanges.CreateSeeded(prefix, counter, first!)
            : SpaceChanges.Reseed(old, counter, first!, RevisionAfter(old.Start.Revision), isOrigin: false));
        return failure is null && operations.FindExactly(prefix) is { } space && space.Group == counter.Next
            ? (space, null)
            : (null, failure ?? new KevaFailure(KevaError.ChangeUnderWay, "Somebody else has just changed the space; try again."));
    }

    private List<KeyValueRecord> LiveRecordsOf(BackupRecords records, byte[] prefix)
    {
        var now = clock.GetUtcNow().ToUnixTimeMilliseconds();
        var kept = new List<KeyValueRecord>();
        foreach (var record in records)
        {
            if (record.Key.StartsWith(prefix) && (record.EndsAt == 0 || record.EndsAt > now))
            {
                kept.Add(record.ToState());
            }
        }

        return kept;
    }

    private long RevisionAfter(long revision) => RestoredRevision.After(revision, clock.GetUtcNow());

    private ClusterConfiguration Alone(NodeId node) => SpacePlacement.Configure(cluster.View, [node]);

    /// <summary>This read is linearizable, so this node's table of spaces is up to date afterwards.</summary>
    private async Task<(GroupCounter Counter, KevaFailure? Failure)> ReadCounterAsync()
    {
        var read = await cluster.GetAsync(SystemKeys.Spaces);
        return read.Found
            ? (new GroupCounter(BinaryPrimitives.ReadUInt32LittleEndian(read.Value.Span), read.ModRevision), read.Error)
            : (default, read.Error);
    }

    private async Task<KevaFailure?> WriteAsync(Transaction change)
    {
        var outcome = await cluster.TransactAsync(change);
        return outcome.Error ?? SpaceOperations.WhyUnchanged(outcome);
    }

    private async Task<LostSpace> SurveyAsync(Space space)
    {
        var view = cluster.View;
        var members = view.Members.Where(member => view.IsMember(member.Id));
        return new LostSpace(space, view, await Task.WhenAll(members.Select(async node => new ReplicaReport(node, await AskAsync(node)))));

        async Task<SpaceStatus> AskAsync(MemberView node)
        {
            try
            {
                return node.Abilities?.HasFlag(NodeAbilities.SpaceRebuild) == true
                    ? await actors.Get<SpacesActor>().Ask<SpaceStatus>(new FindReplica(space.Group, node.Id), AnswerTimeout)
                    : NoAnswer;
            }
            catch (AskTimeoutException)
            {
                return NoAnswer;
            }
        }
    }
}
