using System.Text;
using Keva.Node.Base;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Group.Requests;
using Keva.Node.Membership.Removals;
using Keva.Node.Placement.Counters;
using Keva.Node.Placement.Moves;
using Keva.Node.Routing;
using Keva.Raft.Membership;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Spaces;
using Keva.Store.Versions;

namespace Keva.Node.Placement.Replicas;

/// <summary>Creates and deletes spaces and moves their replicas, on an operator's request.</summary>
/// <param name="cluster">The cluster's main Raft group (group 0), which keeps the table of spaces.</param>
/// <param name="store">The whole key-value store, including all spaces.</param>
/// <param name="directory">The existing spaces.</param>
/// <param name="clock">Measures the timeout while waiting for a space to be created or deleted.</param>
internal sealed class SpaceOperations(IKeyStore cluster, IKeyStore store, SpaceDirectory directory, TimeProvider clock)
{
    /// <summary>The longest prefix of a space.</summary>
    public const int MaxPrefixBytes = 256;

    /// <summary>The maximum number of spaces in a cluster. For each space, its members run a Raft group with its own checkpoint.</summary>
    public const int MaxSpaces = 100;

    public static readonly KevaFailure NoSuchSpace = new(KevaError.NotFound, "There is no such space. GET /v1/spaces lists them.");

    private const int MaxAttempts = 3;

    private static readonly KevaFailure ConcurrentChange = new(
        KevaError.ChangeUnderWay, "Somebody else has just changed the space; nothing was done, try again.");

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    // The first read may time out while the members start their replicas, so this leaves time for more reads.
    private static readonly TimeSpan FirstElection = TimeSpan.FromSeconds(15);

    private readonly EmptiedSpaces emptied = new(cluster, store, directory, clock);

    public required GroupStores Groups { get; init; }

    public required KeyUsageSurvey Uses { get; init; }

    public required ReplicaBarrier Barrier { get; init; }

    /// <summary>Moves existing keys into new spaces.</summary>
    public required LayoutOperations Layouts { get; init; }

    /// <summary>
    /// Creates the space if it does not exist, and waits until its replicas serve. Returns null on success; otherwise the error.
    /// </summary>
    /// <param name="force">Whether to create the space even if it takes keys from etcd's clients.</param>
    /// <param name="movesKeys">Whether existing keys move into the space. The move continues after this method has returned.</param>
    public async Task<KevaFailure?> CreateAsync(byte[] prefix, bool force, bool movesKeys, int replicas)
    {
        // Another node may just have created, emptied or deleted a space.
        if ((await cluster.GetAsync(SystemKeys.Spaces)).Error is { } unread)
        {
            return unread;
        }

        var name = Encoding.UTF8.GetString(prefix);
        var layout = directory.Table.Layout;
        if (layout.Rules.RuleOf(name)?.Home.Group == name && FindExactly(prefix) is { IsEnding: false })
        {
            await Barrier.WaitAsync(name);
            return null;
        }

        var refusal = ValidatePrefix(prefix)
            ?? (force ? null : Uses.ValidateNewSpace())
            ?? await emptied.RemoveBlockingAsync(prefix, movesKeys);
        if (refusal is not null)
        {
            return refusal;
        }

        // Use a move only if keys may have to move. Group 0 refuses a space inside another one.
        var isInSpace = directory.Table.Overlapping(prefix).Any(space => space.Name != name || space.IsEnding);
        var isEmptied = FindExactly(prefix) is { IsEnding: false };
        var needsMove = movesKeys || isEmptied || replicas != Space.DefaultReplicas
            || (!isInSpace && !layout.StaysInMain(KeyInterval.ForPrefix(prefix)));
        return await (needsMove ? CreateByMoveAsync(prefix, movesKeys, replicas) : CreateEmptyAsync(prefix));
    }

    private async Task<KevaFailure?> CreateEmptyAsync(byte[] prefix)
    {
        await new Founders(cluster, directory, clock).WaitAsync(Space.DefaultReplicas);
        if (SpacePlacement.Choose(cluster.View, directory.Table) is not { } founders)
        {
            var view = cluster.View;
            return view.Members.FirstOrDefault(member => !ReplicaCapacity.Fits(view, directory.Table, null, member.Id)) is { } full
                ? StoreFullErrors.OnNode(full.Name, full.Capacity!.Value)
                : Founders.TooFew(Space.DefaultReplicas);
        }

        var outcome = await cluster.TransactAsync(
            Transaction.Of(TransactionStep.CreateSpace(prefix, ClusterConfigurationCodec.Encode(founders))));
        if ((ValidateFounded(outcome) ?? await WaitUntilServingAsync(prefix)) is { } failure)
        {
            return failure;
        }

        await Barrier.WaitAsync(Encoding.UTF8.GetString(prefix));
        return null;
    }

    /// <summary>Returns null as soon as the space answers a read; otherwise the error of the last read.</summary>
    public Task<KevaFailure?> WaitUntilServingAsync(byte[] prefix) =>
        Polling.UntilAsync(async () => (await store.GetAsync(prefix)).Error, failure => failure is null, FirstElection, clock);

    /// <summary>Whether the space is certain to have no keys. Returns null if the space does not answer.</summary>
    public async Task<bool?> IsEmptyAsync(byte[] prefix) =>
        await store.ListAsync(new KeyRange { Prefix = prefix, Limit = 1 }) is { Error: null } page ? page.Keys.Count == 0 : null;

    /// <summary>Deletes the space with its keys, and waits until the keys are gone. Returns null on success; otherwise the error.</summary>
    public Task<KevaFailure?> DeleteAsync(byte[] prefix) => ChangeAsync(prefix, EndAsync);

    /// <summary>
    /// Deletes a space whose Raft group has lost its majority for good, and so cannot commit its own deletion. Returns null on success;
    /// otherwise the error.
    /// </summary>
    public Task<KevaFailure?> DeleteLostAsync(byte[] prefix) => ChangeAsync(prefix, DropLostAsync);

    /// <summary>Moves a replica to another member. Returns null as soon as the move has begun; otherwise the error.</summary>
    public Task<KevaFailure?> MoveAsync(byte[] prefix, string from, string to) => ChangeAsync(prefix, space => MoveAsync(space, from, to));

    /// <summary>Lets the space keep the members that it had before a move. Returns null on success; otherwise the error.</summary>
    public Task<KevaFailure?> CancelMoveAsync(byte[] prefix) => ChangeAsync(prefix, CancelMoveAsync);

    /// <summary>
    /// Decides a change by the latest record of the space. The cluster's own bookkeeping changes that record, too. So if the record has
    /// changed meanwhile, this method decides again.
    /// </summary>
    private async Task<KevaFailure?> ChangeAsync(byte[] prefix, Func<Space, Task<KevaFailure?>> change)
    {
        // After a linearizable read, this node's table has every change that was acknowledged.
        if ((await cluster.GetAsync(SystemKeys.Spaces)).Error is { } unread)
        {
            return unread;
        }

        for (var attempt = 1; ; attempt++)
        {
            var failure = FindExactly(prefix) is { } space ? await change(space) : NoSuchSpace;
            if (failure is null)
            {
                await Barrier.WaitAsync();
            }

            if (failure != ConcurrentChange || attempt == MaxAttempts)
            {
                return failure;
            }
        }
    }

    private async Task<KevaFailure?> EndAsync(Space space)
    {
        if (ValidateDelete(space, isLost: false) is { } refusal)
        {
            return refusal;
        }

        if (directory.Table.RefillOf(space) is not null)
        {
            // The group has never run, so it has nothing to end.
            return await DropAsync(space);
        }

        var outcome = space.IsEnding ? default : await cluster.TransactAsync(SpaceChanges.BeginEnd(space));
        if ((outcome.Error ?? ValidateChanged(outcome)) is { } failure)
        {
            return failure;
        }

        var isGone = await directory.WaitUntilAsync(() => directory.Table.All.All(other => other.Group != space.Group), Timeout, clock);
        return isGone ? null : new KevaFailure(
            KevaError.OutcomeUnknown,
            "The space is being deleted, which takes longer than usual: a majority of its members must answer. "
            + "If these nodes are lost for good, add --force (in HTTP: ?force=true).");
    }

    private async Task<KevaFailure?> DropLostAsync(Space space)
    {
        if (ValidateDelete(space, isLost: true) is { } refusal)
        {
            return refusal;
        }

        if (await Groups.GetAsync(new RaftGroup(space)) is { } group
            && (await group.GetAsync(GroupsWithoutLayout.ProbeKeyOf(directory.Table, space))).Error is null)
        {
            return new KevaFailure(KevaError.BadRequest, "The space still serves, so it needs no force. Nothing was done.");
        }

        return await DropAsync(space);
    }

    private async Task<KevaFailure?> CreateByMoveAsync(byte[] prefix, bool movesKeys, int replicas)
    {
        var name = Encoding.UTF8.GetString(prefix);
        if (movesKeys)
        {
            return await Layouts.MoveIntoSpaceAsync(name, replicas);
        }

        var page = await store.ListAsync(new KeyRange { Prefix = prefix, Limit = 1 });
        if (page.Error is not null || page.Keys.Count > 0)
        {
            return page.Error ?? TransactionRefusals.SpaceHasKeys;
        }

        if (await Layouts.MoveIntoSpaceAsync(name, replicas) is { } failure)
        {
            return failure;
        }

        if (!await directory.WaitUntilAsync(() => directory.Table.Layout.OwnerOfAll(prefix) == name, FirstElection, clock))
        {
            return new KevaFailure(KevaError.OutcomeUnknown, "The space exists, and takes over its prefix soon. See keva spread --status.");
        }

        await Barrier.WaitAsync(name);
        return null;
    }

    /// <summary>Deleting a group that has only some keys of a prefix would leave the others behind.</summary>
    private KevaFailure? ValidateDelete(Space space, bool isLost)
    {
        var layout = directory.Table.Layout;
        if (space.IsPart && layout.Groups.Contains(space.Name, StringComparer.Ordinal))
        {
            return new KevaFailure(
                KevaError.BadRequest,
                "A part with keys cannot be deleted. Use keva unspread, or keva space rebuild if the part is lost. Nothing was done.");
        }

        var isMoving = layout.Pending.Any(pending => pending.Groups.Contains(space.Name, StringComparer.Ordinal));
        return isMoving && !isLost
            ? new KevaFailure(
                KevaError.ChangeUnderWay, "Keys are moving into or out of the space; see keva spread --status. Nothing was done.")
            : null;
    }

    private async Task<KevaFailure?> DropAsync(Space space)
    {
        // The last revision of the space is unknown. But group 0 takes over the prefix, and must continue with revisions that are higher
        // than any revision of the space. So group 0's revision jumps far ahead, as it does after a backup is restored.
        var revision = RestoredRevision.After(Math.Max(space.Start.Revision, directory.Revisions.Now), clock.GetUtcNow());
        var outcome = await cluster.TransactAsync(SpaceChanges.Drop(space, revision, unchangedAfter: space.IsPart ? revision : null));
        return outcome.Error ?? ValidateChanged(outcome);
    }

    private async Task<KevaFailure?> MoveAsync(Space space, string from, string to)
    {
        await new Founders(cluster, directory, clock).WaitForHealthAsync();
        var view = cluster.View;
        var wanted = SpaceMembers.Wanted(space);
        var source = wanted.Members.FirstOrDefault(member => member.Name == from);
        var target = view.Members.FirstOrDefault(member => member.Name == to);
        if (ValidateMove() is { } refusal)
        {
            var error = space is { IsEnding: false, IsSettled: false } ? KevaError.ChangeUnderWay : KevaError.BadRequest;
            return new KevaFailure(error, $"{refusal} Nothing was done.");
        }

        var outcome = await cluster.TransactAsync(SpaceChanges.Move(space, SpacePlacement.Move(view, space, source!.Id, target!.Id)));
        return outcome.Error ?? ValidateChanged(outcome);

        string? ValidateMove() => target switch
        {
            _ when space.IsEnding => "The space is being deleted.",
            _ when directory.Table.RefillOf(space) is not null => "The space waits for its keys.",
            _ when !space.IsSettled => "Another replica of the space is moving. Wait until it has arrived, or cancel that move.",
            _ when source is null => $"'{from}' has no replica of the space.",
            null => $"The cluster has no member called '{to}'.",
            _ when wanted.Find(target.Id) is not null => $"'{to}' has a replica of the space already.",
            _ when !SpacePlacement.CanTake(view, directory.Table, target.Id) =>
                $"'{to}' does not serve now, or is about to leave, so it cannot take a replica.",
            _ when !ReplicaCapacity.Fits(view, directory.Table, space, target.Id) =>
                $"'{to}' has no room for the space within its store.max-bytes.",
            _ => null,
        };
    }

    private async Task<KevaFailure?> CancelMoveAsync(Space space)
    {
        var outcome = space.IsSettled ? default : await cluster.TransactAsync(SpaceChanges.Move(space, SpaceMembers.Known(space)));
        return outcome.Error ?? ValidateChanged(outcome);
    }

    /// <summary>Checks the prefix of a new space, and removes emptied spaces that are in its way. Returns null on success.</summary>
    public async Task<KevaFailure?> PrepareAsync(byte[] prefix) => ValidatePrefix(prefix)
        ?? (directory.Table.Layout.StaysInMain(KeyInterval.ForPrefix(prefix))
            ? await emptied.RemoveBlockingAsync(prefix, mayHaveKeys: false)
            : null);

    public static KevaFailure KeepsVersions(VersionRule rule) => new(
        KevaError.PreconditionFailed,
        $"The keys under '{rule.Prefix}' have versions, so they must stay in the main group. Nothing was done. "
        + "To do without the versions, use keva kv versions drop.");

    public static KevaFailure? ValidateChanged(WriteOutcome outcome) =>
        outcome.Transaction is { Succeeded: false } ? ConcurrentChange : null;

    /// <summary>The leader answers "busy" if a founder of the new group is leaving (<see cref="PlacementGuard"/>).</summary>
    public static KevaFailure? ValidateFounded(WriteOutcome outcome) => outcome.Error is { Error: KevaError.Busy }
        ? new KevaFailure(KevaError.ChangeUnderWay, "A member is leaving, or the leader is busy. Nothing was done; try again.")
        : outcome.Error;

    public Space? FindExactly(byte[] prefix) => directory.Table.Named(Encoding.UTF8.GetString(prefix));

    private KevaFailure? ValidatePrefix(byte[] prefix)
    {
        if (prefix is not [.., (byte)'/'] || prefix.Length > MaxPrefixBytes)
        {
            return new KevaFailure(
                KevaError.BadRequest,
                "The name of a space is the beginning of its keys. "
                + $"It ends with a slash, such as cache/, and has at most {MaxPrefixBytes} bytes.");
        }

        if (directory.Table.VersionRules.Overlapping(prefix).FirstOrDefault() is { } versioned)
        {
            return KeepsVersions(versioned);
        }

        return directory.Table.All.Length >= MaxSpaces
            ? new KevaFailure(KevaError.BadRequest, $"The cluster has {MaxSpaces} spaces already, and can have no more.")
            : null;
    }
}
