using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Group.Requests;
using Keva.Node.Routing.Rounds;
using Keva.Node.Watching;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Rounds;

namespace Keva.Node.Routing;

/// <summary>
/// The whole key-value store, including all spaces. It sends each request to the Raft group that has its keys. In a cluster without spaces,
/// all requests go to the main Raft group (group 0) without extra overhead.
/// </summary>
/// <param name="directory">The spaces, and the routes to them.</param>
/// <param name="readiness">Says whether this node's replicas have caught up.</param>
/// <param name="timeout">How long a request waits for keys that are changing their group.</param>
/// <param name="clock">Measures the age of the stored answers to writes with an idempotency key.</param>
internal sealed class KeyRouter(
    GroupStores stores, SpaceDirectory directory, SpaceReadiness readiness, TimeSpan timeout, TimeProvider clock) : IKeyValueStore
{
    private const int MaxSearches = 32;

    // A group hears of a new layout without any change in this node's table.
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(5);

    private readonly IKeyValueStore cluster = stores.Main;
    private readonly IdempotentWrites idempotent = new(clock);
    private int forgetting;

    /// <summary>
    /// Group 0's gateway counts its own failures here. The router adds those of other groups, because only the router knows which attempt
    /// is the last, and because a request may fail before it reaches any replica.
    /// </summary>
    public GatewayStatistics Statistics { get; init; } = new();

    /// <summary>Null if no request may span groups.</summary>
    public CoordinatorClient? Coordinator { get; init; }

    private KeyGroups Groups => new(directory.Table);

    private WatchRouter Watches => new(stores, directory);

    private OrderedWatches Ordered => new(stores, directory);

    public ClusterView View => readiness.AddTo(cluster.View);

    public Task<WriteOutcome> SetAsync(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, WriteRouting routing = WriteRouting.Forward) =>
        !directory.Features.HasGroups
            ? cluster.SetAsync(key, value, routing)
            : WriteAsync(key, new SetCommand(key, value), store => store.SetAsync(key, value, routing));

    public Task<WriteOutcome> DeleteAsync(ReadOnlyMemory<byte> key, WriteRouting routing = WriteRouting.Forward) =>
        !directory.Features.HasGroups
            ? cluster.DeleteAsync(key, routing)
            : WriteAsync(key, new DeleteCommand(key), store => store.DeleteAsync(key, routing));

    public Task<ReadOutcome> GetAsync(ReadOnlyMemory<byte> key, ReadConsistency consistency = ReadConsistency.Linearizable) =>
        !directory.Features.HasGroups ? cluster.GetAsync(key, consistency) : ReadAsync(key, consistency);

    public Task<WriteOutcome> TransactAsync(Transaction transaction, WriteRouting routing = WriteRouting.Forward)
    {
        directory.Usage.Record(transaction);
        return directory.Features.HasGroups ? TransactInGroupAsync(transaction, routing) : cluster.TransactAsync(transaction, routing);
    }

    public Task<ListOutcome> ListAsync(KeyRange range, ReadConsistency consistency = ReadConsistency.Linearizable) =>
        !directory.Features.HasGroups || SystemKeys.Contains(range.Prefix.Span)
            ? cluster.ListAsync(range, consistency)
            : ListAndCountAsync(range, consistency);

    public Task<KeyWatch> WatchAsync(ReadOnlyMemory<byte> prefix, long? since = null, CancellationToken cancellation = default) =>
        SystemKeys.Contains(prefix.Span)
            ? cluster.WatchAsync(prefix, since, cancellation)
            : WatchAsync(
                async () => (await Ordered.WatchAsync(prefix, WatchCursor.At(since), cancellation)).Watches[0].Watch,
                () => Watches.WatchOneGroupAsync(prefix, since, cancellation),
                watch => watch.Error);

    Task<MergedWatch> IKeyValueStore.WatchGroupsAsync(ReadOnlyMemory<byte> prefix, WatchCursor? since, CancellationToken cancellation) =>
        WatchAsync(
            () => Ordered.WatchAsync(prefix, since, cancellation),
            () => Watches.WatchGroupsAsync(prefix, since, cancellation),
            watch => watch.Error);

    Task<KeyWatch> IKeyValueStore.WatchKeyAsync(ReadOnlyMemory<byte> key, long since, CancellationToken cancellation) => RetryAsync(
        async () => await stores.GetAsync(Groups.Find(key)) is { } store
            ? await store.WatchKeyAsync(key, since, cancellation)
            : KeyWatch.Refused(KevaFailure.NoRoute),
        watch => watch.Error);

    /// <summary>Reads a transaction's idempotency record, which is in the group of the first key.</summary>
    public Task<ReadOutcome> FindAnswerAsync(Transaction transaction) =>
        stores.GetKeyAsync(Groups.GroupOf(transaction), SystemKeys.Answer(transaction.IdempotencyKey.Span), ReadConsistency.Linearizable);

    private async Task<T> WatchAsync<T>(Func<Task<T>> inOneOrder, Func<Task<T>> byGroup, Func<T, KevaFailure?> errorOf)
    {
        if (!directory.Features.HasOneOrder)
        {
            var watch = await RetryAsync(byGroup, errorOf);
            if (errorOf(watch)?.Error is not (KevaError.BadRequest or KevaError.Compacted) || !directory.Features.HasGroups)
            {
                return watch;
            }

            // Clients take these refusals as final, and this node may be the last to hear of an upgrade.
            await stores.ReadRevisionAsync(RaftGroup.Main, ReadConsistency.Linearizable);
            if (!directory.Features.HasOneOrder)
            {
                return watch;
            }
        }

        return await RetryAsync(inOneOrder, errorOf);
    }

    private Task<WriteOutcome> TransactInGroupAsync(Transaction transaction, WriteRouting routing)
    {
        if (IdempotentWrites.OnlyForgets(transaction))
        {
            return ForgetAsync(transaction);
        }

        if (transaction is { IsBatch: true, If: [], Then: [{ Kind: StepKind.DeletePrefix } step], IdempotencyKey.IsEmpty: true }
            && directory.Features.HasLayout)
        {
            return DeleteEachAsync(new PrefixDeletion(stores, step.Key, Coordinator));
        }

        return RetryWriteAsync(transaction.FirstKey, () => AttemptAsync(transaction, routing), transaction.OnlyReads);
    }

    private async Task<WriteOutcome> DeleteEachAsync(PrefixDeletion deletion) =>
        deletion.FinalOutcome(await RetryAsync(() => deletion.AttemptAsync(directory.Table), outcome => outcome.Error));

    private async Task<WriteOutcome> AttemptAsync(Transaction transaction, WriteRouting routing)
    {
        var groups = Groups;
        var maySpanGroups = Coordinator is not null && StemRules.AreLiftedByRounds(transaction);
        var hasRounds = maySpanGroups && directory.Features.HasRounds;
        if (!hasRounds && groups.Validate(transaction) is { } refusal)
        {
            if (transaction.IsConditionalRead)
            {
                var each = new MultiGroupRead(stores, groups, reads => TransactAsync(reads with { IsBatch = transaction.IsBatch }));
                var isAtOneRevision = directory.Features.HasOneOrder && !transaction.IsBatch;
                return await ConditionalRead.RunAsync(transaction, reads => each.ReadAsync(reads, isAtOneRevision));
            }

            if (maySpanGroups && !refusal.IsWrongGroup)
            {
                // Clients take the refusal as final, and this node may be the last to hear of an upgrade.
                await stores.ReadRevisionAsync(RaftGroup.Main, ReadConsistency.Linearizable);
                refusal = directory.Features.HasRounds ? KevaFailure.WrongGroup : StemRules.AdviseUpgrade(refusal);
            }

            // The keys may have been in one group when the client first sent this transaction.
            return await FindDoneInGroupZeroAsync(transaction, routing) ?? await RefuseAsync(groups, transaction, refusal);
        }

        var group = groups.GroupOf(transaction);
        if (!transaction.IdempotencyKey.IsEmpty)
        {
            idempotent.Remember(transaction.IdempotencyKey.Span, group.Number);
        }

        var mayBeDone = group.Record is { } space && !transaction.IdempotencyKey.IsEmpty && idempotent.RecordWrite(space);
        if (mayBeDone && await FindDoneInGroupZeroAsync(transaction, routing) is { } done)
        {
            return done;
        }

        if (hasRounds && Shares.SpanGroups(groups.Table.Layout, transaction))
        {
            return await RunInRoundAsync(group, transaction);
        }

        // Group 0 holds no keys. It gives this refusal to the end of a session with keys in other groups.
        var outcome = await stores.TransactAsync(group, transaction, routing);
        return IsForCoordinator(outcome) ? await Coordinator!.WriteAsync(transaction, spansGroups: group.IsMain) : outcome;
    }

    private bool IsForCoordinator(WriteOutcome outcome) => RetryRules.ByCoordinator(outcome.Error) && Coordinator is not null;

    /// <param name="keeper">The group of the first key.</param>
    private async Task<WriteOutcome> RunInRoundAsync(RaftGroup keeper, Transaction transaction)
    {
        var outcome = await Coordinator!.WriteAsync(transaction, spansGroups: true);
        if (transaction.IdempotencyKey.IsEmpty
            || outcome.Error?.Error is not (KevaError.StoreFull or KevaError.DiskFull or KevaError.ValueTooLarge))
        {
            return outcome;
        }

        // Clients take these refusals as final, and the group that has refused cannot know whether an earlier attempt was done.
        var stored = await stores.GetKeyAsync(keeper, SystemKeys.Answer(transaction.IdempotencyKey.Span), ReadConsistency.Linearizable);
        return stored.Found
            ? await stores.TransactAsync(keeper, KeptAnswers.RefusalOf(transaction))
            : WriteOutcome.Failed(stored.Error ?? outcome.Error);
    }

    /// <summary>
    /// Only the group of the first key may refuse a transaction with an idempotency key. That group has the answer if the transaction was
    /// done. Otherwise it keeps the refusal, so that a late copy of the request cannot take effect.
    /// </summary>
    private async Task<WriteOutcome> RefuseAsync(KeyGroups groups, Transaction transaction, KevaFailure refusal)
    {
        if (!directory.Features.HasLayout || transaction.IdempotencyKey.IsEmpty || refusal.IsWrongGroup)
        {
            return WriteOutcome.Failed(refusal);
        }

        var group = groups.GroupOf(transaction);
        idempotent.Remember(transaction.IdempotencyKey.Span, group.Number);
        var outcome = await stores.TransactAsync(group, KeptAnswers.RefusalOf(transaction));
        return outcome.Error is { Error: KevaError.BadRequest } ? WriteOutcome.Failed(refusal) : outcome;
    }

    /// <summary>
    /// If group 0 applied this write before the space existed, and its client repeats it now, returns the original answer. Otherwise
    /// returns null. Reading this node's own copy of group 0 is enough: this node has applied the log entry that created the space, so it
    /// also has all answers that group 0 stored earlier.
    /// </summary>
    private async Task<WriteOutcome?> FindDoneInGroupZeroAsync(Transaction transaction, WriteRouting routing)
    {
        var stored = transaction.IdempotencyKey.IsEmpty
            ? default
            : await cluster.GetAsync(SystemKeys.Answer(transaction.IdempotencyKey.Span), ReadConsistency.Stale);
        if (!stored.Found)
        {
            // If the read has failed, the answer may exist all the same.
            return stored.Error is { } unread ? WriteOutcome.Failed(unread) : null;
        }

        // Repeat the write in group 0, which returns the stored answer. If that answer has just expired, group 0 refuses the write, because
        // the keys now belong to the space.
        var before = await cluster.TransactAsync(transaction, routing);
        return before.Error is { IsWrongGroup: true } ? null : before;
    }

    /// <summary>
    /// Deletes the stored answers to writes with an idempotency key, once the client no longer needs them. The client does not say which
    /// Raft groups store them. Usually this node knows, because it has sent the writes. It looks for the other answers with reads, so that
    /// only groups with an answer get a write.
    /// </summary>
    private async Task<WriteOutcome> ForgetAsync(Transaction deletion)
    {
        var byGroup = deletion.Then.ToLookup(step => idempotent.GroupOf(step.Key.Span));
        var recent = idempotent.Groups.ToHashSet();
        var asked = directory.Table.Groups.Where(group => group.Record is null or { IsPart: true } || recent.Contains(group.Number));
        try
        {
            // No client waits for a search, so only this limit bounds them. An answer that is not found expires by itself.
            TransactionStep[] possible = Interlocked.Increment(ref forgetting) <= MaxSearches ? [.. byGroup[null]] : [];
            var outcomes = await Task.WhenAll(asked.Select(group => ForgetInAsync(group, byGroup[group.Number], possible)));
            return outcomes.FirstOrDefault(outcome => outcome.Error is not null, outcomes[0]);
        }
        finally
        {
            Interlocked.Decrement(ref forgetting);
        }
    }

    private async Task<WriteOutcome> ForgetInAsync(RaftGroup group, IEnumerable<TransactionStep> certain, TransactionStep[] possible)
    {
        if (await stores.GetAsync(group) is not { } store)
        {
            return WriteOutcome.Failed(KevaFailure.NoRoute);
        }

        var search = new Transaction([], [.. possible.Select(step => TransactionStep.Get(step.Key))], []);
        var found = possible.Length == 0 ? null : (await store.TransactAsync(search)).Transaction;
        var deletion = new Transaction([], [.. certain, .. possible.Where((_, index) => found?.Steps[index].IsNone == false)], []);

        // A client can get the answer of a round before the group has stored that answer.
        return deletion.Then.IsEmpty
            ? default
            : await RetryAsync(() => store.TransactAsync(deletion), outcome => outcome.Error is { IsHeld: true } held ? held : null);
    }

    private Task<WriteOutcome> WriteAsync<T>(ReadOnlyMemory<byte> key, T command, Func<IKeyValueStore, Task<WriteOutcome>> ask)
        where T : ICommand => RetryWriteAsync(key, async () =>
    {
        var outcome = await stores.GetAsync(Groups.Find(key)) is { } store
            ? await ask(store)
            : WriteOutcome.Failed(KevaFailure.NoRoute);
        return IsForCoordinator(outcome) ? await Coordinator!.WriteAsync(command, spansGroups: false) : outcome;
    });

    private async Task<WriteOutcome> RetryWriteAsync(ReadOnlyMemory<byte> key, Func<Task<WriteOutcome>> attempt, bool onlyReads = false)
    {
        var written = await RetryAsync(attempt, outcome => outcome.Error);
        if (written.Error is not { Source: not FailureSource.Subrequest } failure)
        {
            return written;
        }

        if (IsUncounted(failure, key))
        {
            Action<KevaError> count = onlyReads ? Statistics.ReadFailed : Statistics.WriteFailed;
            count(failure.Error);
        }

        return written with { Error = GroupRefusals.Explain(failure, directory.Table, key.Span) };
    }

    private async Task<ReadOutcome> ReadAsync(ReadOnlyMemory<byte> key, ReadConsistency consistency)
    {
        var read = await RetryAsync(
            async () => await stores.GetAsync(Groups.Find(key)) is { } store
                ? await store.GetAsync(key, consistency)
                : ReadOutcome.Failed(KevaFailure.NoRoute, consistency),
            outcome => outcome.Error);
        if (read.Error is not { } failure)
        {
            return read;
        }

        if (IsUncounted(failure, key))
        {
            Statistics.ReadFailed(failure.Error);
        }

        return read with { Error = GroupRefusals.Explain(failure, directory.Table, key.Span) };
    }

    private bool IsUncounted(KevaFailure failure, ReadOnlyMemory<byte> key) =>
        failure.IsWrongGroup || failure.Source == FailureSource.Coordinator || !Groups.Find(key).IsMain;

    /// <summary>
    /// Retries a request if its keys have changed their Raft group, or are about to. Retrying is safe because the attempt changed nothing
    /// in that case. The table of spaces soon shows which group has the keys now.
    /// </summary>
    private async Task<T> RetryAsync<T>(Func<Task<T>> attempt, Func<T, KevaFailure?> errorOf)
    {
        long? refusedAt = null;
        while (true)
        {
            var table = directory.Table;
            var outcome = await attempt();
            if (!RetryRules.ByRouter(errorOf(outcome), !ReferenceEquals(table, directory.Table))
                || clock.GetElapsedTime(refusedAt ??= clock.GetTimestamp()) > timeout)
            {
                return outcome;
            }

            await directory.WaitUntilAsync(() => !ReferenceEquals(table, directory.Table), RetryInterval, clock);
        }
    }

    private async Task<ListOutcome> ListAndCountAsync(KeyRange range, ReadConsistency consistency)
    {
        var listed = await RetryAsync(() => ListOnceAsync(range, consistency), page => page.Error);
        if (listed.Error is { } failure && (failure.IsWrongGroup || Groups.Overlapping(range.Prefix).Any()))
        {
            Statistics.ReadFailed(failure.Error);
        }

        return listed;
    }

    private async Task<ListOutcome> ListOnceAsync(KeyRange range, ReadConsistency consistency)
    {
        var table = directory.Table;
        var lists = new MultiGroupList(stores, table, consistency);
        var listed = await (directory.Features.UsesClock
            ? lists.ListAtOneRevisionAsync(range, directory)
            : lists.ListAsync(range));
        return listed.Error is null && GroupsWithoutLayout.MayHaveMissedSpace(table, directory.Table)
            ? listed with { Error = KevaFailure.WrongGroup }
            : listed;
    }
}
