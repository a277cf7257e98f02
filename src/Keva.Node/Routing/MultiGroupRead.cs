using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Spaces;

namespace Keva.Node.Routing;

/// <summary>Runs a transaction that only reads, over several Raft groups.</summary>
/// <param name="readNow">Reads keys that were in one group a moment ago, wherever they are.</param>
internal sealed class MultiGroupRead(GroupStores stores, KeyGroups groups, Func<Transaction, Task<WriteOutcome>> readNow)
{
    /// <param name="isAtOneRevision">If not, each group is read at a different moment.</param>
    public async Task<WriteOutcome> ReadAsync(Transaction transaction, bool isAtOneRevision)
    {
        var shares = transaction.Then.Index().GroupBy(one => groups.Find(one.Item.Key).Number)
            .Select(share => new Share(
                groups.Find(share.First().Item.Key),
                new Transaction([], [.. share.Select(one => one.Item)], []),
                [.. share.Select(one => one.Index)]))
            .ToArray();
        var reads = await Task.WhenAll(shares.Select(share => readNow(share.Reads)));
        if (reads.FirstOrDefault(read => read.Error is not null) is { Error: { } failure } failed)
        {
            return failed with { Error = failure with { Source = FailureSource.Subrequest } };
        }

        var revision = reads.Max(read => read.Revision);
        if (isAtOneRevision)
        {
            // Most keys have not changed for a while. All groups have then passed the keys' changes, and none is asked again.
            revision = Math.Max(reads.Min(read => read.Revision), reads.Max(ValidFrom));
            reads = await Task.WhenAll(
                shares.Zip(reads, (share, read) => read.Revision < revision ? ReadAtAsync(share, revision) : Task.FromResult(read)));
        }

        var records = new KeyValueRecord[transaction.Then.Length];
        var endsAt = new DateTimeOffset?[records.Length];
        foreach (var (share, read) in shares.Zip(reads))
        {
            if (read.Error is not null)
            {
                return read;
            }

            var result = read.Transaction!;
            foreach (var (inShare, index) in share.Indexes.Index())
            {
                records[index] = result.Steps[inShare];
                endsAt[index] = result.EndsAt?[inShare];
            }
        }

        var whole = new TransactionResult(true, records, 0) { EndsAt = endsAt };
        return new WriteOutcome(null, revision, false, default) { Transaction = whole };
    }

    /// <summary>The records are true from this revision up to that of the read. Nobody knows since when a key is missing.</summary>
    private static long ValidFrom(WriteOutcome read) =>
        read.Transaction!.Steps.Max(record => record.IsNone ? read.Revision : record.ModRevision);

    private async Task<WriteOutcome> ReadAtAsync(Share share, long revision)
    {
        var read = await stores.AdvanceAsync(share.Group, revision) is { } failure
            ? WriteOutcome.Failed(failure)
            : await stores.WriteAsync(share.Group, new WriteRequest(share.Reads) { ReadsAt = revision });
        return read.Error is { IsWrongGroup: false } error
            ? WriteOutcome.Failed(
                GroupRefusals.Explain(error, groups.Table, share.Reads.FirstKey.Span)! with { Source = FailureSource.Subrequest })
            : read;
    }

    /// <param name="Indexes">The position of each read in the whole transaction.</param>
    private sealed record Share(RaftGroup Group, Transaction Reads, int[] Indexes);
}
