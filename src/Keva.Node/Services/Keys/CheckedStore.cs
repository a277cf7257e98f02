using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Watching;
using Keva.Store.Batches;
using Keva.Store.Commands;

namespace Keva.Node.Services.Keys;

/// <summary>The store as clients get it, over HTTP or in the same process. It refuses the requests that break a rule.</summary>
/// <param name="store">Gets the valid reads.</param>
/// <param name="writes">Gets the valid writes.</param>
internal sealed class CheckedStore(IKeyStore store, WritePreparer writes, RequestRules rules) : IKeyStore
{
    public ClusterView View => store.View;

    public Task<WriteOutcome> WriteAsync(WriteRequest request)
    {
        if (rules.CheckCommand(request.Command) is { } failure)
        {
            return Task.FromResult(WriteOutcome.Failed(failure));
        }

        if (request.Command is Transaction transaction && KeptLifetimes.MayCreateKey(transaction))
        {
            return WriteGuardedAsync(request, transaction);
        }

        if (request.Command is WriteBatch batch)
        {
            // The calls of a batch enter the log as they are. The client sends a skipped call again, as a transaction.
            request = request with { Command = batch.Skip(call => !rules.AllowsInBatch(call) || KeptLifetimes.MayCreateKey(call)) };
        }

        return writes.WriteAsync(request);
    }

    public Task<ReadOutcome> GetAsync(ReadOnlyMemory<byte> key, ReadConsistency consistency = ReadConsistency.Linearizable) =>
        rules.CheckRead(key.Span, consistency) is { } failure
            ? Task.FromResult(ReadOutcome.Failed(failure, consistency))
            : store.GetAsync(key, consistency);

    public Task<ListOutcome> ListAsync(KeyRange range, ReadConsistency consistency = ReadConsistency.Linearizable) =>
        rules.CheckList(range, consistency) is { } failure
            ? Task.FromResult(new ListOutcome { Error = failure, Served = consistency })
            : store.ListAsync(range, consistency);

    public Task<KeyWatch> WatchAsync(ReadOnlyMemory<byte> prefix, long? since = null, CancellationToken cancellation = default) =>
        rules.CheckPrefix(prefix.Span) is { } failure
            ? Task.FromResult(KeyWatch.Refused(failure))
            : store.WatchAsync(prefix, since, cancellation);

    public Task<KeyWatch> WatchKeyAsync(ReadOnlyMemory<byte> key, long since, CancellationToken cancellation) =>
        rules.CheckPrefix(key.Span) is { } failure
            ? Task.FromResult(KeyWatch.Refused(failure))
            : store.WatchKeyAsync(key, since, cancellation);

    private Task<WriteOutcome> WriteGuardedAsync(WriteRequest request, Transaction transaction) =>
        KeptLifetimes.RunAsync(transaction, guarded => WriteAsync(request with { Command = guarded }));
}
