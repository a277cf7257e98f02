using System.Buffers.Binary;
using System.Text;
using Keva.Node.Placement.Counters;
using Keva.Node.Routing;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Spaces;

namespace Keva.Node.Placement.Replicas;

/// <summary>
/// Transactions that change the table of spaces. The cluster's main Raft group (group 0) stores that table. A transaction takes effect only
/// if the space is unchanged since the caller read it.
/// </summary>
internal static class SpaceChanges
{
    /// <summary>
    /// Sets the members that the space should have, unless a new one is about to leave. The space's leader then changes the group's members
    /// to match.
    /// </summary>
    public static Transaction Move(Space space, ClusterConfiguration wanted)
    {
        var order = Replace(space, space with
        {
            Wanted = ClusterConfigurationCodec.Encode(wanted),
            EarlierTargets = PossibleVoters.AfterNewTarget(space),
        });
        var newcomers = wanted.Voters.Except(SpaceMembers.Possible(space));
        return order with { If = order.If.AddRange(newcomers.Select(id => Condition.RevisionIs(SystemKeys.LeavingMember(id.Value), 0))) };
    }

    /// <summary>Records that the space's Raft group now has the wanted members, and that no leader will follow an earlier target.</summary>
    public static Transaction Settle(Space space) => Replace(space, space with
    {
        Configuration = space.Wanted,
        HasMoved = space.HasMoved || !space.IsSettled,
        EarlierTargets = [],
    });

    /// <summary>Begins to delete the space.</summary>
    public static Transaction BeginEnd(Space space) => Replace(space, space with { IsEnding = true });

    /// <summary>Begins to delete an emptied space, unless the layout has changed: the new layout may use the space again.</summary>
    public static Transaction BeginEndOfEmptied(Space space, SpaceTable table) =>
        BeginEnd(space) with { If = [IfUnchanged(space), Condition.RevisionIs(SystemKeys.Layout, table.LayoutRevision)] };

    /// <summary>
    /// Removes the space from the table of spaces, once the space's Raft group has stopped serving requests. The space's prefix then
    /// belongs to group 0 again. <paramref name="lastRevision"/> must be at least the highest revision that the space has used.
    /// </summary>
    /// <param name="unchangedAfter">
    /// A revision after which the group has changed no key, so that watches can skip the group; null if keys vanish with the group.
    /// </param>
    public static Transaction Drop(Space space, long lastRevision, long? unchangedAfter)
    {
        var key = SystemKeys.EmptiedGroup(space.Prefix.Span);
        var value = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(value, unchangedAfter ?? 0);
        var note = unchangedAfter is null ? TransactionStep.Delete(key) : TransactionStep.Set(key, value);
        return new([IfUnchanged(space)], [TransactionStep.DropSpace(space.Prefix, lastRevision), DeleteRefill(space), note], []);
    }

    /// <summary>
    /// Gives the prefix of a space to a new Raft group, which has one member and waits for its data. The old group is dropped.
    /// </summary>
    /// <param name="old">The space.</param>
    /// <param name="counter">The record with the last group number.</param>
    /// <param name="first">The configuration of the new group.</param>
    /// <param name="revision">The new group's revisions are higher than this.</param>
    /// <param name="isOrigin">Whether the data comes from the member's replica of the old group, and not from a backup.</param>
    /// <param name="reopen">Steps that abort the move of the current slice, because the new group may lack the copied keys.</param>
    public static Transaction Refill(
        Space old, GroupCounter counter, ClusterConfiguration first, long revision, bool isOrigin, params TransactionStep[] reopen)
    {
        var members = ClusterConfigurationCodec.Encode(first);
        var space = new Space(old.Prefix, counter.Next, new SpaceStart(0, 0, revision), members, members)
        {
            HasMoved = true,
            IsFilledByMove = old.IsFilledByMove,
            HasManyReplicas = old.HasManyReplicas,
        };
        return new Transaction(
            [IfUnchanged(old), counter.IfUnchanged],
            [
                TransactionStep.Set(SystemKeys.Spaces, GroupCounter.Encode(counter.Next)),
                TransactionStep.Set(SystemKeys.Space(old.Prefix.Span), space.Encode()),
                SetRefill(old.Prefix, new SpaceRefill(counter.Next, first.Voters[0].Value, isOrigin ? old : null)),
                .. reopen,
            ],
            []);
    }

    /// <summary>Creates a space that has one member, and waits for its data from a backup.</summary>
    public static Transaction CreateForRefill(ReadOnlyMemory<byte> prefix, GroupCounter counter, ClusterConfiguration first) => new(
        [counter.IfUnchanged],
        [
            TransactionStep.CreateSpace(prefix, ClusterConfigurationCodec.Encode(first)),
            SetRefill(prefix, new SpaceRefill(counter.Next, first.Voters[0].Value, Origin: null)),
        ],
        []);

    /// <summary>
    /// Adds a space or a part that a later layout names, and that the recovered table lacks. It waits until an operator brings its keys.
    /// </summary>
    public static Transaction AddWaiting(string name, SpaceTable table, GroupCounter counter)
    {
        var prefix = Encoding.UTF8.GetBytes(name);
        var nobody = ClusterConfigurationCodec.Encode(ClusterConfiguration.Empty);
        var space = new Space(prefix, counter.Next, new SpaceStart(0, 0, table.LayoutRevision), nobody, nobody)
        {
            HasMoved = true,
            IsFilledByMove = true,
        };
        return new Transaction(
            [counter.IfUnchanged, Condition.RevisionIs(SystemKeys.Space(prefix), table.Named(name)?.RecordRevision ?? 0)],
            [
                TransactionStep.Set(SystemKeys.Spaces, GroupCounter.Encode(counter.Next)),
                TransactionStep.Set(SystemKeys.Space(prefix), space.Encode()),
                SetRefill(prefix, new SpaceRefill(counter.Next, Node: 0, Origin: null)),
            ],
            []);
    }

    /// <summary>
    /// Records that the first replica of a space is complete, so that the space can begin to serve. The space's record changes, too, so
    /// that nobody can still replace the space as one that has never served.
    /// </summary>
    public static Transaction FinishRefill(Space space, SpaceRefill refill) => new(
        [IfUnchanged(space), Condition.RevisionIs(SystemKeys.Refill(space.Prefix.Span), refill.RecordRevision)],
        [TransactionStep.Set(SystemKeys.Space(space.Prefix.Span), (space with { HasMoved = true }).Encode()), DeleteRefill(space)],
        []);

    /// <summary>Marks a member as about to leave.</summary>
    /// <param name="lifetime">If this is not null, the mark expires after this time.</param>
    public static Transaction Mark(NodeId member, bool abandonsSpaces = false, TimeSpan? lifetime = null)
    {
        byte[] value = abandonsSpaces ? [1] : [];
        var mark = TransactionStep.Set(SystemKeys.LeavingMember(member.Value), value);
        return Transaction.Of(lifetime is { } time ? mark with { TimeToLive = (long)time.TotalMilliseconds } : mark);
    }

    public static Transaction Unmark(NodeId member) => Transaction.Of(TransactionStep.Delete(SystemKeys.LeavingMember(member.Value)));

    /// <summary>
    /// The last transaction in the space's own Raft group. It copies the space's record from the table of spaces into that group. If a Raft
    /// group stores the record of a space, it refuses requests for that space's keys. This rule applies to group 0 and to the groups of
    /// spaces alike. So after this transaction, the space's own group answers that the keys are in another group.
    /// </summary>
    public static Transaction End(Space space) => Transaction.Of(TransactionStep.Set(SystemKeys.Space(space.Prefix.Span), space.Encode()));

    private static TransactionStep SetRefill(ReadOnlyMemory<byte> prefix, SpaceRefill refill) =>
        TransactionStep.Set(SystemKeys.Refill(prefix.Span), refill.Encode());

    private static TransactionStep DeleteRefill(Space space) => TransactionStep.Delete(SystemKeys.Refill(space.Prefix.Span));

    private static Transaction Replace(Space old, Space next) =>
        new([IfUnchanged(old)], [TransactionStep.Set(SystemKeys.Space(old.Prefix.Span), next.Encode())], []);

    private static Condition IfUnchanged(Space space) => Condition.RevisionIs(SystemKeys.Space(space.Prefix.Span), space.RecordRevision);
}
