using Keva.Node.Gateway;
using Keva.Node.Routing.Rounds;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Routing;

/// <summary>Deletes all keys with a prefix, group by group. An attempt may be repeated, and the counts add up.</summary>
/// <param name="author">The <see cref="Transaction.Author"/> of each deletion.</param>
internal sealed class PrefixDeletion(GroupStores stores, ReadOnlyMemory<byte> prefix, string? author, CoordinatorClient coordinator)
{
    private int deleted;
    private long revision;

    public async Task<WriteOutcome> AttemptAsync(SpaceTable table)
    {
        KevaFailure? failure = null;
        foreach (var range in table.Layout.Homes.In(KeyInterval.ForPrefix(prefix)))
        {
            var deletion = new LayoutChange.Delete(range).ToTransaction() with { Author = author };
            var groups = range.Home.Groups.Select(table.GroupNamed);
            foreach (var outcome in await Task.WhenAll(groups.Select(group => stores.TransactAsync(group, deletion))))
            {
                failure = failure is null or { IsWrongGroup: true } ? outcome.Error ?? failure : failure;
                deleted = deleted + (outcome.Transaction?.Deleted ?? 0);
                revision = Math.Max(revision, outcome.Revision);
            }
        }

        if (failure is { IsHeld: true })
        {
            // Some key of a busy prefix may always be held, so a round deletes the rest.
            var whole = Transaction.Of(TransactionStep.DeletePrefix(prefix)) with { Author = author };
            var rest = await coordinator.WriteAsync(whole, spansGroups: true);
            failure = rest.Error;
            deleted += rest.Transaction?.Deleted ?? 0;
            revision = Math.Max(revision, rest.Revision);
        }

        return new WriteOutcome(failure, revision, false, default) { Transaction = new TransactionResult(true, [default], deleted) };
    }

    /// <summary>An error must not say "nothing was done" if some groups have deleted their keys.</summary>
    public WriteOutcome FinalOutcome(WriteOutcome last) => last.Error is { } error && deleted > 0
        ? last with
        {
            Error = new KevaFailure(
                KevaError.OutcomeUnknown, $"Only some of the keys were deleted; repeat the request. One Raft group says: {error.Message}"),
        }
        : last;
}
