using Keva.Api;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Gateway;
using Keva.Node.Routing.Rounds;
using Keva.Node.Watching;
using Keva.Store;
using Keva.Store.Batches;
using Keva.Store.Commands;
using Keva.Store.Spaces;

namespace Keva.Node.Routing;

/// <summary>
/// The whole key-value store. It sends each request to the Raft group that has its keys, and again if the keys have moved meanwhile. In a
/// cluster with one group, all requests go straight to group 0.
/// </summary>
internal sealed class KeyRouter : IKeyStore
{
    private readonly GroupStores stores;
    private readonly SpaceDirectory directory;
    private readonly SpaceReadiness readiness;
    private readonly CoordinatorClient coordinator;
    private readonly Rerouting rerouting;
    private readonly StoredAnswers answers;
    private readonly TransactionRouter transactions;
    private readonly OrderedWatches watches;
    private readonly KeptList kept;

    /// <param name="timeout">How long a request waits for keys that are changing their group.</param>
    public KeyRouter(
        GroupStores stores,
        SpaceDirectory directory,
        SpaceReadiness readiness,
        CoordinatorClient coordinator,
        TimeSpan timeout,
        TimeProvider clock)
    {
        this.stores = stores;
        this.directory = directory;
        this.readiness = readiness;
        this.coordinator = coordinator;
        rerouting = new Rerouting(directory, timeout, clock);
        answers = new StoredAnswers(stores, directory, rerouting, clock);
        kept = new KeptList(stores, directory);
        transactions = new TransactionRouter(stores, coordinator, answers, this);
        watches = new OrderedWatches(stores, directory);
    }

    /// <summary>
    /// Group 0's gateway counts its own failures here. The router adds those of other groups, because only the router knows which attempt
    /// is the last, and because a request may fail before it reaches any replica.
    /// </summary>
    public GatewayStatistics Statistics { get; init; } = new();

    public ClusterView View => readiness.AddTo(stores.Main.View);

    private bool HasGroups => directory.Features.HasGroups;

    private KeyGroups Groups => new(directory.Table);

    public Task<WriteOutcome> WriteAsync(WriteRequest request)
    {
        if (request.Command is WriteBatch batch)
        {
            return WriteBatchAsync(request, batch);
        }

        if (request.Command is Transaction used && request.Atomicity != Atomicity.None)
        {
            directory.Usage.Record(used);
        }

        if (!HasGroups)
        {
            return stores.Main.WriteAsync(request);
        }

        return request.Command switch
        {
            SetCommand set => WriteKeyAsync(request, set.Key),
            DeleteCommand delete => WriteKeyAsync(request, delete.Key),
            Transaction transaction => TransactInGroupsAsync(request, transaction),
            _ => throw new ArgumentException("The command names no key.", nameof(request)),
        };
    }

    public Task<ReadOutcome> GetAsync(ReadOnlyMemory<byte> key, ReadConsistency consistency = ReadConsistency.Linearizable) =>
        HasGroups ? ReadAsync(key, consistency) : stores.Main.GetAsync(key, consistency);

    public Task<ListOutcome> ListAsync(KeyRange range, ReadConsistency consistency = ReadConsistency.Linearizable)
    {
        if (HasGroups && !SystemKeys.Contains(range.Prefix.Span))
        {
            return ListAndCountAsync(range, consistency);
        }

        range = WithPossibleMoment(range, consistency, directory.Table);
        return range.KeepsMoment ? ListKeptInMainAsync(range, consistency) : stores.Main.ListAsync(range, consistency);
    }

    public Task<KeyWatch> WatchAsync(ReadOnlyMemory<byte> prefix, long? since = null, CancellationToken cancellation = default) =>
        SystemKeys.Contains(prefix.Span)
            ? stores.Main.WatchAsync(prefix, since, cancellation)
            : rerouting.RetryAsync(() => watches.WatchAsync(prefix, since, cancellation), watch => watch.Error);

    public Task<KeyWatch> WatchKeyAsync(ReadOnlyMemory<byte> key, long since, CancellationToken cancellation) =>
        rerouting.RetryAsync(
            async () => await stores.GetAsync(Groups.Find(key)) is { } store
                ? await store.WatchKeyAsync(key, since, cancellation)
                : KeyWatch.Refused(KevaFailure.NoRoute),
            watch => watch.Error);

    /// <summary>Reads a transaction's idempotency record.</summary>
    public Task<ReadOutcome> FindAnswerAsync(Transaction transaction) => answers.FindAsync(Groups.GroupOf(transaction), transaction);

    /// <summary>Makes only one attempt. If a batch waited for a moving key, all its calls would wait.</summary>
    private async Task<WriteOutcome> WriteBatchAsync(WriteRequest request, WriteBatch batch)
    {
        foreach (var call in batch.WantedCalls)
        {
            directory.Usage.Record(call);
        }

        if (!HasGroups)
        {
            return await new BatchRouter(batch, request, stores.Main.WriteAsync).RunAsync();
        }

        var outcome = await transactions.AttemptBatchAsync(Groups, request, batch);
        if (outcome.Error is { IsWrongGroup: false, Reason: not ErrorReasons.NotTogether } failure)
        {
            return outcome with { Error = Report(failure, batch.FirstKey, Statistics.WriteFailed) };
        }

        return outcome;
    }

    private Task<WriteOutcome> TransactInGroupsAsync(WriteRequest request, Transaction transaction)
    {
        if (IdempotentWrites.OnlyForgets(transaction))
        {
            return answers.ForgetAsync(transaction);
        }

        if (request.Atomicity == Atomicity.None
            && directory.Features.HasLayout
            && transaction is { If: [], Then: [{ Kind: StepKind.DeletePrefix } step], IdempotencyKey.IsEmpty: true })
        {
            return DeleteEachAsync(new PrefixDeletion(stores, step.Key, transaction.Author, coordinator));
        }

        return RetryWriteAsync(transaction.FirstKey, () => transactions.AttemptAsync(Groups, request, transaction), transaction.OnlyReads);
    }

    private async Task<WriteOutcome> DeleteEachAsync(PrefixDeletion deletion) =>
        deletion.FinalOutcome(await rerouting.RetryAsync(() => deletion.AttemptAsync(directory.Table), outcome => outcome.Error));

    private Task<WriteOutcome> WriteKeyAsync(WriteRequest request, ReadOnlyMemory<byte> key) => RetryWriteAsync(key, async () =>
    {
        var outcome = await stores.WriteAsync(Groups.Find(key), request);
        return RetryRules.ByCoordinator(outcome.Error) ? await coordinator.WriteAsync(request.Command, spansGroups: false) : outcome;
    });

    private async Task<WriteOutcome> RetryWriteAsync(ReadOnlyMemory<byte> key, Func<Task<WriteOutcome>> attempt, bool onlyReads = false)
    {
        var written = await rerouting.RetryAsync(attempt, outcome => outcome.Error);
        return written.Error is { Source: not FailureSource.Subrequest } failure
            ? written with { Error = Report(failure, key, onlyReads ? Statistics.ReadFailed : Statistics.WriteFailed) }
            : written;
    }

    private async Task<ReadOutcome> ReadAsync(ReadOnlyMemory<byte> key, ReadConsistency consistency)
    {
        var read = await rerouting.RetryAsync(() => stores.GetKeyAsync(Groups.Find(key), key, consistency), outcome => outcome.Error);
        return read.Error is { } failure ? read with { Error = Report(failure, key, Statistics.ReadFailed) } : read;
    }

    /// <summary>Counts a request's last failure, and names the group in its message.</summary>
    private KevaFailure? Report(KevaFailure failure, ReadOnlyMemory<byte> key, Action<KevaError> count)
    {
        if (failure.IsWrongGroup || failure.Source == FailureSource.Coordinator || !Groups.Find(key).IsMain)
        {
            count(failure.Error);
        }

        return GroupRefusals.Explain(failure, directory.Table, key.Span);
    }

    private KeyRange WithPossibleMoment(KeyRange range, ReadConsistency consistency, SpaceTable table) =>
        range.KeepsMoment && !kept.CanKeep(range, consistency, table) ? range with { KeepsMoment = false } : range;

    private async Task<ListOutcome> ListKeptInMainAsync(KeyRange range, ReadConsistency consistency)
    {
        var page = await stores.Main.ListAsync(range, consistency);
        page = await stores.OrFromOtherReplicaAsync(page, RaftGroup.Main, range, ReadConsistency.Stale);
        return await kept.CompleteAsync(range, page);
    }

    private async Task<ListOutcome> ListAndCountAsync(KeyRange range, ReadConsistency consistency)
    {
        var listed = await rerouting.RetryAsync(() => ListOnceAsync(range, consistency), page => page.Error);
        if (listed.Error is { } failure && (failure.IsWrongGroup || Groups.Overlapping(range.Prefix).Any()))
        {
            Statistics.ReadFailed(failure.Error);
        }

        return listed;
    }

    private async Task<ListOutcome> ListOnceAsync(KeyRange range, ReadConsistency consistency)
    {
        var table = directory.Table;
        range = WithPossibleMoment(range, consistency, table);
        var listed = await new MultiGroupList(stores, table, consistency).ListAtOneRevisionAsync(range, directory);
        if (listed.Error is null && GroupsWithoutLayout.MayHaveMissedSpace(table, directory.Table))
        {
            return listed with { Error = KevaFailure.WrongGroup };
        }

        return range.KeepsMoment ? await kept.CompleteAsync(range, listed) : listed;
    }
}
