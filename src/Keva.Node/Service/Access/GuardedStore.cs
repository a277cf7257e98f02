using System.Text;
using Keva.Node.Base.Contracts;
using Keva.Node.Base.Security;
using Keva.Node.Base.Text;
using Keva.Node.Fronts.Http.Server;
using Keva.Node.Gateway;
using Keva.Node.Watching;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Node.Service.Access;

/// <summary>
/// Wraps the store, and allows only what the rights of one token permit. Only this class and <see cref="GuardedRanges"/> decide which keys
/// a token may read and write. To use a lock, a token needs the rights for the key that has the lock's name.
/// </summary>
internal sealed class GuardedStore(IKeyValueStore store, AccessToken token) : IKeyValueStore
{
    public const string Read = "read";
    public const string Write = "write";
    private const int MaxShown = 100;

    private readonly AccessRights rights = token.Rights;

    public ClusterView View => store.View;

    /// <summary>Returns null if the token may read all keys that begin with <paramref name="prefix"/>.</summary>
    public static KevaFailure? WhyNotRead(AccessToken token, ReadOnlySpan<byte> prefix) =>
        token.Rights.MayReadAllBelow(prefix) ? null : Missing(token, Read, prefix, "*");

    public Task<WriteOutcome> SetAsync(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, WriteRouting routing = WriteRouting.Forward) =>
        rights.MayWrite(key.Span) ? store.SetAsync(key, value, routing) : Refuse(Missing(Write, key.Span));

    public Task<WriteOutcome> DeleteAsync(ReadOnlyMemory<byte> key, WriteRouting routing = WriteRouting.Forward) =>
        rights.MayWrite(key.Span) ? store.DeleteAsync(key, routing) : Refuse(Missing(Write, key.Span));

    public Task<ReadOutcome> GetAsync(ReadOnlyMemory<byte> key, ReadConsistency consistency = ReadConsistency.Linearizable) =>
        rights.MayRead(key.Span)
            ? store.GetAsync(key, consistency)
            : Task.FromResult(new ReadOutcome(Missing(Read, key.Span), false, default, 0, 0, consistency, null));

    public Task<ListOutcome> ListAsync(KeyRange range, ReadConsistency consistency = ReadConsistency.Linearizable) =>
        WhyNotBelow(range.Prefix.Span) is { } refusal
            ? Task.FromResult(new ListOutcome { Error = refusal, Served = consistency })
            : store.ListAsync(range, consistency);

    public Task<KeyWatch> WatchAsync(ReadOnlyMemory<byte> prefix, long? since = null, CancellationToken cancellation = default) =>
        WhyNotBelow(prefix.Span) is { } refusal
            ? Task.FromResult(KeyWatch.Refused(refusal))
            : store.WatchAsync(prefix, since, cancellation);

    Task<MergedWatch> IKeyValueStore.WatchGroupsAsync(ReadOnlyMemory<byte> prefix, WatchCursor? since, CancellationToken cancellation) =>
        WhyNotBelow(prefix.Span) is { } failure
            ? Task.FromResult(MergedWatch.Refused(failure))
            : store.WatchGroupsAsync(prefix, since, cancellation);

    public Task<WriteOutcome> TransactAsync(Transaction transaction, WriteRouting routing = WriteRouting.Forward)
    {
        foreach (var condition in transaction.If)
        {
            if (WhyNot(condition.Key.Span, isWrite: false) is { } refusal)
            {
                return Refuse(refusal);
            }
        }

        // Check the steps of both branches, because only the store can tell whether the conditions hold.
        foreach (var step in transaction.Then.Concat(transaction.Else))
        {
            if (WhyNot(step) is { } refusal)
            {
                return Refuse(refusal);
            }
        }

        return store.TransactAsync(transaction, routing);
    }

    private static Task<WriteOutcome> Refuse(KevaFailure failure) => Task.FromResult(new WriteOutcome(failure, 0, false, default));

    private KevaFailure? WhyNot(in TransactionStep step) => step.Form switch
    {
        { Target: StepTarget.Prefix, OnlyReads: true } => WhyNotBelow(step.Key.Span),
        { Target: StepTarget.Prefix } => rights.MayWriteAllBelow(step.Key.Span) ? null : Missing(Write, step.Key.Span, "*"),
        var form => WhyNot(step.Key.Span, isWrite: !form.OnlyReads),
    };

    private KevaFailure? WhyNot(ReadOnlySpan<byte> key, bool isWrite)
    {
        if (SystemKeys.IsQueue(key, out var name))
        {
            key = name;
        }
        else if (SystemKeys.IsSession(key, out _) || SystemKeys.IsAnswer(key))
        {
            // Session ids and idempotency keys are secrets. So a client that knows a session id or an idempotency key may access the record
            // stored under it, provided that the client's token may write at least one key.
            return rights.IsWriter ? null : Missing(Write, []);
        }

        return (isWrite ? rights.MayWrite(key) : rights.MayRead(key)) ? null : Missing(isWrite ? Write : Read, key);
    }

    private KevaFailure? WhyNotBelow(ReadOnlySpan<byte> prefix) =>
        SystemKeys.IsQueue(prefix, out var name) ? WhyNot(name, isWrite: false)
        : WhyNotRead(token, prefix);

    private KevaFailure Missing(string kind, ReadOnlySpan<byte> key, string end = "") => Missing(token, kind, key, end);

    public static KevaFailure Missing(AccessToken token, string kind, ReadOnlySpan<byte> key, string end)
    {
        var text = Encoding.UTF8.GetString(key);
        return AccessGuard.LacksRight(token, $"{kind}:{WholeCharacters.First(text, MaxShown)}{end}");
    }
}
