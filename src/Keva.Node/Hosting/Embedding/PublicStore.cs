using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Watching;
using Keva.Store.Commands;

namespace Keva.Node.Hosting.Embedding;

/// <summary>
/// Gives an application the public interfaces to the keys, sessions and locks of its node. A call waits for the node to become ready. If
/// the call fails, its outcome throws when the application reads a result.
/// </summary>
internal sealed class PublicStore(IKeyStore store, ISessionService sessions, ILockService locks, ReadinessWait readiness)
    : IKeyValueStore, ISessionService, ILockService
{
    public ClusterView View => store.View;

    public Task<WriteOutcome> SetAsync(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, WriteRouting routing = WriteRouting.Forward) =>
        WriteAsync(() => store.SetAsync(key, value, routing));

    public Task<WriteOutcome> DeleteAsync(ReadOnlyMemory<byte> key, WriteRouting routing = WriteRouting.Forward) =>
        WriteAsync(() => store.DeleteAsync(key, routing));

    public Task<WriteOutcome> TransactAsync(Transaction transaction, WriteRouting routing = WriteRouting.Forward) =>
        WriteAsync(() => store.TransactAsync(transaction, routing));

    public async Task<ReadOutcome> GetAsync(ReadOnlyMemory<byte> key, ReadConsistency consistency = ReadConsistency.Linearizable)
    {
        var outcome = await readiness.CallAsync(() => store.GetAsync(key, consistency), static read => read.Error).ConfigureAwait(false);
        return outcome with { Error = Guard(outcome.Error) };
    }

    public async Task<ListOutcome> ListAsync(KeyRange range, ReadConsistency consistency = ReadConsistency.Linearizable)
    {
        var outcome = await readiness.CallAsync(() => store.ListAsync(range, consistency), static page => page.Error).ConfigureAwait(false);
        return outcome.Error is null ? outcome : outcome with { Error = Guard(outcome.Error) };
    }

    public async Task<KeyWatch> WatchAsync(ReadOnlyMemory<byte> prefix, long? since = null, CancellationToken cancellation = default)
    {
        var watch = await readiness.CallAsync(() => store.WatchAsync(prefix, since, cancellation), static one => one.Error, cancellation)
            .ConfigureAwait(false);
        if (Guard(watch.Error) is not { } failure)
        {
            return watch;
        }

        watch.Dispose();
        return KeyWatch.Refused(failure);
    }

    public Task<SessionOutcome> CreateAsync(TimeSpan? timeToLive = null) => CallSessionAsync(() => sessions.CreateAsync(timeToLive));

    public Task<SessionOutcome> RenewAsync(UInt128 session) => CallSessionAsync(() => sessions.RenewAsync(session));

    public Task<KevaFailure?> EndAsync(UInt128 session) => readiness.CallAsync(() => sessions.EndAsync(session), static error => error);

    public async Task<LockOutcome> AcquireAsync(
        ReadOnlyMemory<byte> name, UInt128 session, TimeSpan wait, CancellationToken cancellation = default)
    {
        var outcome = await readiness
            .CallAsync(() => locks.AcquireAsync(name, session, wait, cancellation), static one => one.Error, cancellation)
            .ConfigureAwait(false);
        return outcome with { Error = Guard(outcome.Error) };
    }

    public Task<WriteOutcome> ReleaseAsync(ReadOnlyMemory<byte> name, UInt128 session) =>
        WriteAsync(() => locks.ReleaseAsync(name, session));

    private static KevaFailure? Guard(KevaFailure? failure) => failure is null ? null : failure with { GuardsResults = true };

    private async Task<WriteOutcome> WriteAsync(Func<Task<WriteOutcome>> write)
    {
        var outcome = await readiness.CallAsync(write, static written => written.Error).ConfigureAwait(false);
        return outcome with { Error = Guard(outcome.Error) };
    }

    private async Task<SessionOutcome> CallSessionAsync(Func<Task<SessionOutcome>> call)
    {
        var outcome = await readiness.CallAsync(call, static one => one.Error).ConfigureAwait(false);
        return outcome with { Error = Guard(outcome.Error) };
    }
}
