using System.Text;
using Keva.Api;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Services.Keys;
using Keva.Node.Services.Sessions;
using Keva.Node.Watching;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Node.Services.Locks;

/// <summary>
/// Implements each lock as a queue of sessions. The first session in the queue holds the lock. The fence (the fencing token) is the
/// revision at which that session joined the queue. The lock goes to the sessions in the order in which they joined, so each fence is
/// greater than all earlier ones.
/// </summary>
/// <param name="store">Stores the queues.</param>
/// <param name="routing">Whether a node that is not the leader forwards the writes to the leader.</param>
/// <param name="requests">The requests for locks on this node.</param>
/// <param name="clock">Measures the waiting time.</param>
internal sealed class LockService(IKeyStore store, WriteRouting routing, RequestRules rules, LockRequests requests, TimeProvider clock)
    : ILockService
{
    // A session further back in the queue reads the queue again each time this many sessions have left.
    private const int EntriesPerRead = 32;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxWait = TimeSpan.FromDays(1);

    private static readonly KevaFailure Taken = new(KevaError.Locked, "Another session holds the lock.");

    private static readonly KevaFailure Revoked =
        new(KevaError.NoSession, "An operator has revoked the session, so it gets no lock.") { Reason = ErrorReasons.Revoked };

    // The read's own error would say that nothing was done, but the session is in the queue.
    private static readonly KevaFailure Unconfirmed = new(
        KevaError.NotReady, "It is not known whether the session may hold the lock; ask again with the same session, or end it.");

    private static readonly LockOutcome Stopping = new()
    {
        Error = new KevaFailure(KevaError.Stopping, "This node is stopping, so it no longer waits for the lock; ask another node."),
    };

    /// <summary>The store without the limits of the caller's token, because no token may read a revocation.</summary>
    public required IKeyStore Unguarded { private get; init; }

    public Task<LockOutcome> AcquireAsync(
        ReadOnlyMemory<byte> name, UInt128 session, TimeSpan wait, CancellationToken cancellation = default) =>
        wait < TimeSpan.Zero || wait > MaxWait
            ? Task.FromResult(new LockOutcome { Error = new KevaFailure(KevaError.BadRequest, "A wait for a lock is from zero to a day.") })
            : AcquireAsync(name, session, wait, staysQueued: false, holderName: [], cancellation);

    /// <summary>
    /// Waits for the lock. If the wait times out or <paramref name="cancellation"/> is cancelled, the session leaves the queue, unless
    /// another request of the same session is still waiting for this lock.
    /// </summary>
    /// <param name="name">The name of the lock.</param>
    /// <param name="session">The session that wants the lock.</param>
    /// <param name="wait">How long to wait.</param>
    /// <param name="staysQueued">
    /// Whether the session stays in the queue even if the wait ends without the lock. The client is then expected to ask for the lock
    /// again, or to end the session.
    /// </param>
    /// <param name="holderName">How lists of locks show the session; empty to leave its name as it is.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<LockOutcome> AcquireAsync(
        ReadOnlyMemory<byte> name, UInt128 session, TimeSpan wait, bool staysQueued, byte[] holderName, CancellationToken cancellation)
    {
        if (rules.CheckSet(name.Span, value: default) is { } invalid)
        {
            return new LockOutcome { Error = invalid };
        }

        var queue = SystemKeys.Queue(name.Span);

        // Names can contain any bytes. Decoding them as Latin-1 guarantees that different names give different strings.
        var text = Encoding.Latin1.GetString(name.Span);
        long? startedAt = null;
        while (!requests.Stopping.IsCancellationRequested)
        {
            using var request = requests.Begin(session, text);
            var joined = await store.TransactAsync(Joining(queue, session, holderName), routing);
            if (joined.Error is { } error)
            {
                return new LockOutcome { Error = error };
            }

            request.Join();
            startedAt ??= clock.GetTimestamp();
            var left = wait - clock.GetElapsedTime(startedAt.Value);
            var entry = joined.Transaction!.Steps[0];
            var first = joined.Transaction.Steps[1];
            if (AreSame(entry.Key, first.Key)
                || (left > TimeSpan.Zero && await BecomesFirstAsync(queue, entry, joined.Revision, left, cancellation)))
            {
                return await GrantAsync(entry);
            }

            if (await GiveUpAsync(queue, entry, request, staysQueued) is { } outcome)
            {
                var isCutShort = outcome.Error is { Error: KevaError.Locked }
                    && left > TimeSpan.Zero
                    && requests.Stopping.IsCancellationRequested;
                return isCutShort ? Stopping : outcome;
            }

            // The session's entry in the queue is gone. Another request of the session may have removed it through another node, so join
            // the queue again. If the entry is gone because the session has ended, joining fails.
            if (cancellation.IsCancellationRequested)
            {
                return new LockOutcome { Error = Taken };
            }
        }

        return Stopping;
    }

    public async Task<WriteOutcome> ReleaseAsync(ReadOnlyMemory<byte> name, UInt128 session)
    {
        if (rules.CheckSet(name.Span, value: default) is { } invalid)
        {
            return WriteOutcome.Failed(invalid);
        }

        var left = await store.TransactAsync(Transaction.Of(TransactionStep.Leave(SystemKeys.Queue(name.Span), session)), routing);
        return left.Transaction is { } done ? left with { Existed = !done.Steps[0].IsNone } : left;
    }

    private static Transaction Joining(byte[] queue, UInt128 session, byte[] holderName)
    {
        var joining = new Transaction([], [TransactionStep.Join(queue, session), TransactionStep.First(queue)], []);
        if (holderName is [])
        {
            return joining;
        }

        // A waiting client repeats its request. Only the first one takes a revision.
        var naming = TransactionStep.Set(SystemKeys.HolderName(session), holderName) with { Session = session };
        return joining with { If = [Condition.ValueIs(naming.Key, holderName)], Else = joining.Then.Add(naming) };
    }

    private static bool AreSame(ReadOnlyMemory<byte> one, ReadOnlyMemory<byte> other) => one.Span.SequenceEqual(other.Span);

    // This node has applied the entry that made the session first, and so each earlier revocation. The session stays in the queue until it
    // ends, because it may have held this very lock before the revocation.
    private async Task<LockOutcome> GrantAsync(KeyValueRecord entry) =>
        await RevokedSessions.CheckSessionAsync(Unguarded, entry.Lifetime.Session) switch
        {
            null => new LockOutcome { Fence = entry.CreateRevision },
            { Reason: ErrorReasons.Revoked } => new LockOutcome { Error = Revoked },
            _ => new LockOutcome { Error = Unconfirmed },
        };

    // Waits until the session is first in the queue. This node's copy of the queue is enough, even if it is stale: the first session in a
    // queue stays first until it leaves. Returns false if the wait ends before the session's turn comes, or if the session's entry in the
    // queue is gone.
    private async Task<bool> BecomesFirstAsync(
        ReadOnlyMemory<byte> queue, KeyValueRecord entry, long revision, TimeSpan wait, CancellationToken cancellation)
    {
        using var deadline = new CancellationTokenSource(wait, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation, requests.Stopping);
        try
        {
            while (true)
            {
                // The node's own store answers at once. Waiting for it with a token would need the thread pool, which the simulator lacks.
                using var watch = await store.WatchAsync(queue, revision, CancellationToken.None);
                if (watch.Error is not { Error: KevaError.Busy })
                {
                    return watch.Error is null && await FollowAsync(queue, entry, watch, either.Token);
                }

                // The node has no watch left for this client. Giving up at once would make the client ask again without a pause.
                await Task.Delay(PollInterval, clock, either.Token);
                if ((await FindAheadAsync(queue, entry)).IsFirst)
                {
                    return true;
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The wait has timed out, the client has disconnected, or the node is stopping.
        }

        return false;
    }

    private async Task<bool> FollowAsync(ReadOnlyMemory<byte> queue, KeyValueRecord entry, KeyWatch watch, CancellationToken cancellation)
    {
        var stays = !HasGone(entry.Key, watch.Missed);
        watch.ClearMissed();
        while (stays)
        {
            var (isFirst, ahead) = await FindAheadAsync(queue, entry);
            if (isFirst)
            {
                return true;
            }

            stays = await StaysAsync(entry, ahead, watch, cancellation);
        }

        return false;
    }

    /// <summary>Finds the key of an entry that must leave before this one can be first; null if the read shows none.</summary>
    private async Task<(bool IsFirst, byte[]? Ahead)> FindAheadAsync(ReadOnlyMemory<byte> queue, KeyValueRecord entry)
    {
        var page = await store.ListAsync(new KeyRange { Prefix = queue, Limit = EntriesPerRead }, ReadConsistency.Stale);
        var ahead = page.Keys.Count(other => other.Key.Span.SequenceCompareTo(entry.KeySpan) < 0);
        return (page.Keys is [var first, ..] && AreSame(first.Key, entry.Key), ahead > 0 ? page.Keys[ahead - 1].Key.ToArray() : null);
    }

    /// <summary>
    /// Waits until the entry ahead has left, or for any change if that entry is unknown. So a hand-over makes only one session read the
    /// queue. Returns false if the session's own entry is gone, or if the watch has ended.
    /// </summary>
    private static async Task<bool> StaysAsync(KeyValueRecord entry, byte[]? ahead, KeyWatch watch, CancellationToken cancellation)
    {
        var stays = true;
        var mayBeFirst = false;
        while (stays && !mayBeFirst)
        {
            stays = await watch.Changes.WaitToReadAsync(cancellation);
            while (watch.Changes.TryRead(out var changes))
            {
                stays &= !HasGone(entry.Key, changes);
                mayBeFirst |= ahead is null || HasGone(ahead, changes);
            }
        }

        return stays;
    }

    private static bool HasGone(ReadOnlyMemory<byte> key, KeyChanges changes) =>
        changes.Changes.Any(change => change.Kind != KeyChangeKind.Set && AreSame(change.Record.Key, key));

    /// <returns>Null if the entry was already gone.</returns>
    private async Task<LockOutcome?> GiveUpAsync(
        ReadOnlyMemory<byte> queue, KeyValueRecord entry, LockRequest request, bool staysQueued)
    {
        var leaves = request.GiveUp() && !staysQueued;

        // The session may have just become first in the queue. In that case it holds the lock, and another request of the session may
        // already know that, so the transaction keeps the entry. Otherwise the transaction may delete this request's entry. The session may
        // also have a newer entry in the queue, which must stay.
        var step = leaves ? TransactionStep.Delete(entry.Key) : TransactionStep.Get(entry.Key);
        var leaving = new Transaction(
            [Condition.IsFirst(entry.Key)], [TransactionStep.Get(entry.Key)], [step, TransactionStep.First(queue)]);
        var left = await store.TransactAsync(leaving, routing);
        if (left.Error is not null && leaves)
        {
            _ = requests.LeaveLaterAsync(request, async () => (await store.TransactAsync(leaving)).Error is null);
        }

        return left switch
        {
            { Error: { } error } => new LockOutcome
            {
                Error = new KevaFailure(
                    KevaError.NotReady,
                    $"It is not known whether the session still waits for the lock ({error.Message}); "
                    + "ask again with the same session, or end it."),
            },
            { Transaction.Succeeded: true } => await GrantAsync(entry),
            { Transaction.Steps: [var own, _] } when own.IsNone => null,
            _ => new LockOutcome
            {
                Error = Taken,
                Holder = left.Transaction!.Steps[1].Lifetime.Session,
            },
        };
    }
}
