using System.Collections.Immutable;
using Keva.Store.Commands;

namespace Keva.Store.Layouts;

/// <summary>A space or a part that a <see cref="LayoutChange.Plan"/> creates.</summary>
/// <param name="Configuration">The encoded configuration with which the group starts.</param>
internal sealed record NewGroup(string Name, ReadOnlyMemory<byte> Configuration);

internal sealed record MovedSessions(string Group, IReadOnlyList<UInt128> Sessions);

/// <summary>
/// What a <see cref="StepKind.ChangeLayout"/> does. A change that comes too late is refused with
/// <see cref="TransactionRefusal.LayoutChanged"/>, so any change may be repeated or delayed.
/// </summary>
internal closed record LayoutChange
{
    public TransactionStep ToStep() => new(StepKind.ChangeLayout, SystemKeys.Layout, LayoutCodec.Encode(this));

    public Transaction ToTransaction() => Transaction.Of(ToStep());

    /// <summary>In group 0: sets where the keys are wanted, unless somebody else has changed the rules.</summary>
    /// <param name="Replicas">The number of replicas of the new groups.</param>
    public sealed record Plan(LayoutRules Expected, LayoutRules Wanted, ImmutableArray<NewGroup> Groups, int Replicas, long KeysToMove)
        : LayoutChange
    {
        /// <summary>Whether the existing parts get the same number of replicas as the new groups.</summary>
        public bool ChangesParts { get; init; }
    }

    /// <summary>In group 0: announces, switches or reopens a slice, unless the layout's number has changed.</summary>
    public sealed record Replace(long Expected, Layout Next) : LayoutChange
    {
        /// <summary>
        /// The groups that have got keys of sessions with the slice. Null below <see cref="CommandVersions.Rounds"/>, where such keys
        /// cannot move.
        /// </summary>
        public IReadOnlyList<MovedSessions>? Sessions { get; init; }
    }

    /// <summary>In group 0: gives up the slice that is being moved, whichever it is.</summary>
    public sealed record Reopen : LayoutChange;

    /// <summary>
    /// Deletes a group's share of the keys in an interval. The group refuses if these keys are closed, or have another home.
    /// </summary>
    public sealed record Delete(HomeRange Range) : LayoutChange;

    /// <summary>The group stores the layout, and deletes the keys of its former slice that it does not own.</summary>
    public record Adopt(string Group, Layout Layout) : LayoutChange;

    /// <summary>Adopts the layout, and returns the record at which a slice should end; no record if the slice can take all keys.</summary>
    public sealed record Survey(string Group, Layout Layout, KeyInterval Keys, int MaxKeys, int MaxBytes) : Adopt(Group, Layout);

    /// <summary>
    /// Adopts the layout, which closes its slice. Returns the group's record of the layout, and then a page of the records and idempotency
    /// records that leave the group.
    /// </summary>
    /// <param name="After">The last key of the previous page; empty for the first page.</param>
    public sealed record Read(string Group, Layout Layout, ReadOnlyMemory<byte> After, int MaxBytes) : Adopt(Group, Layout)
    {
        /// <summary>The result has no field for this, so the transaction succeeds only on the last page.</summary>
        internal static bool IsLastPage(TransactionResult page) => page.Succeeded;
    }

    /// <summary>Adopts the layout, and stores records of its slice with their revisions and deadlines.</summary>
    /// <param name="ClosedAt">The revision at which the keys were closed. The group's revisions continue above it.</param>
    public sealed record Install(string Group, Layout Layout, long ClosedAt, IReadOnlyList<KeyValueRecord> Records) : Adopt(Group, Layout);
}
