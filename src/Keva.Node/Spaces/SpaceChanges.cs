using Keva.Raft.Membership;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Node.Spaces;

/// <summary>
/// Transactions that change the table of spaces. The cluster's main Raft group (group 0) stores that table. A transaction takes effect only
/// if the space is unchanged since the caller read it.
/// </summary>
internal static class SpaceChanges
{
    /// <summary>Sets the members that the space should have. The space's leader then changes the group's members to match.</summary>
    public static Transaction Move(Space space, ClusterConfiguration wanted) =>
        Replace(space, space with { Wanted = ClusterConfigurationCodec.Encode(wanted) });

    /// <summary>Records that the space's Raft group now has the wanted members.</summary>
    public static Transaction Settle(Space space) => Replace(space, space with { Configuration = space.Wanted, HasMoved = true });

    /// <summary>Begins to delete the space.</summary>
    public static Transaction BeginEnd(Space space) => Replace(space, space with { IsEnding = true });

    /// <summary>
    /// Removes the space from the table of spaces, once the space's Raft group has stopped serving requests. The space's prefix then
    /// belongs to group 0 again. <paramref name="lastRevision"/> must be at least the highest revision that the space has used.
    /// </summary>
    public static Transaction Drop(Space space, long lastRevision) =>
        new([IfUnchanged(space)], [TransactionStep.DropSpace(space.Prefix, lastRevision)], []);

    /// <summary>
    /// The last transaction in the space's own Raft group. It copies the space's record from the table of spaces into that group. If a Raft
    /// group stores the record of a space, it refuses requests for that space's keys. This rule applies to group 0 and to the groups of
    /// spaces alike. So after this transaction, the space's own group answers that the keys are in another group.
    /// </summary>
    public static Transaction End(Space space) => Transaction.Of(TransactionStep.Set(SystemKeys.Space(space.Prefix.Span), space.Encode()));

    private static Transaction Replace(Space old, Space next) =>
        new([IfUnchanged(old)], [TransactionStep.Set(SystemKeys.Space(old.Prefix.Span), next.Encode())], []);

    private static Condition IfUnchanged(Space space) => Condition.RevisionIs(SystemKeys.Space(space.Prefix.Span), space.RecordRevision);
}
