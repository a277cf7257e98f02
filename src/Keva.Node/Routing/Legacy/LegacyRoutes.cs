using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Watching;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Node.Routing.Legacy;

/// <summary>
/// The routes of a cluster below command version 13, which has no rounds. Below version 12, each group also counts its own revisions.
/// Clients take a refusal as final, and this node may be the last to hear of an upgrade. So it reads group 0 before it refuses.
/// </summary>
internal sealed record LegacyRoutes(Routes Current) : Routes(Current)
{
    private bool HasOneOrder => Directory.Features.HasOneOrder;

    private WatchRouter ByGroup => new(Stores, Directory);

    public static Routes Choose(Routes current) => current.Directory.Features.HasRounds ? current : new LegacyRoutes(current);

    public override async Task<WriteOutcome> TransactAsync(WriteRequest request, Transaction transaction)
    {
        var groups = new KeyGroups(Directory.Table);
        if (groups.Validate(transaction, request.Atomicity) is not { } refusal)
        {
            return await Transactions.RunAsync(groups.GroupOf(transaction), request, transaction, spansGroups: false);
        }

        if (transaction.IsConditionalRead)
        {
            return await Transactions.ReadAsync(groups, request, transaction, HasOneOrder);
        }

        if (StemRules.AreLiftedByRounds(transaction, request.Atomicity) && !refusal.IsWrongGroup)
        {
            await Stores.ReadRevisionAsync(RaftGroup.Main, ReadConsistency.Linearizable);
            refusal = Directory.Features.HasRounds
                ? KevaFailure.WrongGroup
                : refusal with { Message = $"{refusal.Message.TrimEnd('.')}. To allow this on any keys: keva cluster upgrade" };
        }

        return await Transactions.RefuseAsync(groups, transaction, request.Routing, refusal);
    }

    public override Task<ListOutcome> ListAsync(MultiGroupList groups, KeyRange range) =>
        HasOneOrder ? Current.ListAsync(groups, range) : groups.ListAsync(range);

    public override async Task<KeyWatch> WatchAsync(ReadOnlyMemory<byte> prefix, long? since, CancellationToken cancellation) =>
        !HasOneOrder && await ByGroup.WatchOneGroupAsync(prefix, since, cancellation) is var watch && await IsFinalAsync(watch.Error)
            ? watch
            : await Current.WatchAsync(prefix, since, cancellation);

    public override async Task<MergedWatch> WatchGroupsAsync(
        ReadOnlyMemory<byte> prefix, WatchCursor? since, CancellationToken cancellation) =>
        !HasOneOrder && await ByGroup.WatchGroupsAsync(prefix, since, cancellation) is var watch && await IsFinalAsync(watch.Error)
            ? watch
            : await Current.WatchGroupsAsync(prefix, since, cancellation);

    private async Task<bool> IsFinalAsync(KevaFailure? failure)
    {
        if (failure?.Error is not (KevaError.BadRequest or KevaError.Compacted) || !Directory.Features.HasGroups)
        {
            return true;
        }

        await Stores.ReadRevisionAsync(RaftGroup.Main, ReadConsistency.Linearizable);
        return !HasOneOrder;
    }
}
