using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Group.Requests;
using Keva.Node.Services.Access;
using Keva.Node.Watching;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Ranges;
using Keva.Store.Spaces;

namespace Keva.Node.Services.Keys;

/// <summary>Checks the requests for intervals of keys, and passes them to group 0.</summary>
internal sealed class RangeStore(KeyValueService cluster, RequestRules rules, Func<SpaceTable> spaces) : IRangeStore
{
    private static readonly RangeResult PlainPutResult = new(true, [new RangeStepResult([])]);

    private static readonly KevaFailure Compacted = new(KevaError.Compacted, "A client has compacted this revision.");

    public required DeletionLog Deletions { get; init; }

    public async Task<KevaFailure?> OpenAsync()
    {
        var read = await cluster.GetAsync(SystemKeys.Floor);
        return read is { Error: null, StoreRevision: 0 } ? (await cluster.TransactAsync(CompactionFloor.Creation)).Error : read.Error;
    }

    public Task<RangeOutcome> RunAsync(
        RangeTransaction transaction, ReadConsistency consistency = ReadConsistency.Linearizable, Patience patience = default)
    {
        if (rules.CheckRanges(transaction) is { } failure)
        {
            return Task.FromResult(new RangeOutcome(failure));
        }

        return transaction.OnlyReads
            ? cluster.ReadAsync(transaction, consistency)
            : Deletions.ObserveAsync(transaction, WriteAsync(transaction, patience));
    }

    public async Task<KeyWatch> WatchAsync(KeyInterval keys, long? since, CancellationToken cancellation)
    {
        var floor = await GetFloorAsync();
        if ((rules.CheckInterval(keys) ?? floor.Error) is { } failure)
        {
            return KeyWatch.Refused(failure);
        }

        if (floor.Revision - 1 is var lowest && since < lowest)
        {
            return KeyWatch.Refused(Compacted with { Revision = lowest });
        }

        // Check the spaces only now. A space that is created later ends the watch.
        var watch = await cluster.WatchAsync(keys.CommonPrefix, since, cancellation);
        if (!spaces().Overlaps(keys))
        {
            watch.Floor = floor.Revision;
            return watch;
        }

        watch.Dispose();
        return KeyWatch.Refused(RangeRefusals.InSpace);
    }

    public async Task<RangeOutcome> CompactAsync(long revision)
    {
        var outcome = await cluster.TransactAsync(CompactionFloor.RaiseTo(Math.Max(revision, 1)));
        return new RangeOutcome(outcome.Error ?? (outcome.Transaction!.Succeeded ? Compacted : null), Revision: outcome.Revision);
    }

    public async Task<RangeOutcome> GetWatchProgressAsync() =>
        (await GetFloorAsync()).Error is { } failure ? new RangeOutcome(failure) : await cluster.AskWatchProgressAsync();

    // This read also waits for the watches. The store answers a write before it passes the changes on to them, but a read only afterwards.
    private async Task<RangeOutcome> GetFloorAsync()
    {
        var record = await cluster.GetAsync(SystemKeys.Floor, ReadConsistency.Stale);
        return new RangeOutcome(record.Error, Revision: CompactionFloor.In(record.Value.Span));
    }

    private async Task<RangeOutcome> WriteAsync(RangeTransaction transaction, Patience patience)
    {
        if (spaces().VersionRules.Concern(transaction))
        {
            transaction = transaction with { Author = transaction.Caller ?? "" };
        }

        // The most common write has a command that every node applies with less work.
        ICommand command = transaction is
        {
            If: [], Then: [RangeStep.Put { Lease: 0, KeepsValue: false, KeepsLifetime: false, ReturnsPrevious: false } put], Else: [],
            Author: null,
        }
            ? new SetCommand(put.Key, put.Value)
            : transaction;
        var outcome = await cluster.WriteAsync(new ClientWrite(command, WriteRouting.Forward) { Patience = patience });
        return outcome.Error is { } error
            ? new RangeOutcome(error.IsWrongGroup ? RangeRefusals.InSpace : error)
            : RangeRefusals.OutcomeOf(outcome.Transaction?.Ranges ?? PlainPutResult, outcome.Revision);
    }
}
