using System.Buffers.Binary;
using System.Security.Cryptography;
using Grpc.Core;
using Keva.Etcd.Wire;
using Keva.Node.Gateway;
using Keva.Node.Service.Access;
using Keva.Node.Service.Sessions;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Ranges;
using static Keva.Etcd.Calls.EtcdErrors;

namespace Keva.Etcd.Calls;

/// <summary>The service <c>Lease</c>. Every client may see which leases exist, but their keys need the usual rights.</summary>
internal static class LeaseCalls
{
    private const int MaxRevokeAttempts = 5;
    private const int BytesPerLease = 32;

    public static async Task<LeaseAnswer> GrantAsync(EtcdCall call, GrantRequest request)
    {
        ThrowIf(request.TTL > Lifetime.Longest / TimeSpan.MillisecondsPerSecond, LeaseTooLong);
        var seconds = Math.Max(request.TTL, (long)SessionService.MinTimeToLive.TotalSeconds);
        var id = request.ID != 0 ? request.ID : Math.Max(1, BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))) >>> 1);
        var creation = SessionService.Creation(Leases.SessionOf(id), seconds * TimeSpan.MillisecondsPerSecond);
        var (header, result) = await RunAsync(call, new Transaction([Condition.RevisionIs(creation.Key, 0)], [creation], []));
        ThrowIf(!result.Succeeded, LeaseExists);
        return new LeaseAnswer { Header = header, ID = id, TTL = seconds };
    }

    public static async Task<BareAnswer> RevokeAsync(EtcdCall call, LeaseId request)
    {
        for (var attempt = 0; attempt < MaxRevokeAttempts; attempt++)
        {
            var deletion = new Transaction([.. await CheckRightsAsync(call, request.ID)], [TransactionStep.Delete(KeyOf(request))], []);
            var (header, result) = await RunAsync(call, deletion);
            if (result.Succeeded)
            {
                ThrowIf(result.Deleted == 0, LeaseNotFound);
                return new BareAnswer { Header = header };
            }
        }

        throw new RpcException(Own(StatusCode.Unavailable, "The keys of the lease keep changing; nothing was done, try again."));
    }

    public static async Task KeepAliveAsync(EtcdCall call, CallStream<LeaseId, LeaseAnswer> stream)
    {
        await foreach (var request in stream.Requests.WithCancellation(stream.Ended))
        {
            var (header, result) = await RunAsync(call, Transaction.Of(TransactionStep.Touch(KeyOf(request), timeToLive: 0)));
            var seconds = result.Steps[0] is { IsNone: false } lease ? SecondsIn(lease.Value) : 0;
            await stream.SendAsync(new LeaseAnswer { Header = header, ID = request.ID, TTL = seconds });
        }
    }

    public static async Task<TimeToLiveAnswer> TimeToLiveAsync(EtcdCall call, TimeToLiveRequest request)
    {
        var keys = request.Keys ? (await KeysOfAsync(call, request.ID)).Result.Steps[0].Records : [];
        var lease = await call.Node.Store.GetAsync(Leases.KeyOf(request.ID));
        ThrowIf(lease.Error);
        var answer = new TimeToLiveAnswer { Header = call.HeaderAt(lease.StoreRevision), ID = request.ID, TTL = -1 };
        if (lease.EndsAt is { } end)
        {
            answer.GrantedTTL = SecondsIn(lease.Value);
            answer.TTL = Math.Clamp((long)(end - TimeProvider.System.GetUtcNow()).TotalSeconds, 0, answer.GrantedTTL);
            answer.Keys.AddRange(keys.Select(record => Answers.Bytes(record.Key)));
        }

        return answer;
    }

    public static async Task<LeasesAnswer> ListAsync(EtcdCall call)
    {
        var answer = new LeasesAnswer();
        for (ReadOnlyMemory<byte>? next = ReadOnlyMemory<byte>.Empty; next is { } after;)
        {
            var page = await call.Node.Store.ListAsync(new KeyRange { Prefix = Leases.Prefix, After = after });
            ThrowIf(page.Error);
            call.HoldAnswer((long)(answer.Leases.Count + page.Keys.Count) * BytesPerLease);
            answer.Leases.AddRange(page.Keys.Select(lease =>
                new LeaseId { ID = SystemKeys.IsSession(lease.Key.Span, out var session) ? Leases.IdOf(session) : 0 }));
            (answer.Header, next) = (call.HeaderAt(page.StoreRevision), page.Next);
        }

        return answer;
    }

    /// <summary>A revocation deletes the lease's keys. Returns the condition that no key has joined the lease since this check.</summary>
    private static async Task<Condition[]> CheckRightsAsync(EtcdCall call, long lease)
    {
        if (call.Ranges is not GuardedRanges guard || call.Token!.Rights.MayWriteAllBelow([]))
        {
            return [];
        }

        var (header, keys) = await KeysOfAsync(call, lease);
        ThrowIf(guard.WhyNot(keys.Steps[0].Records, isWrite: true));
        return [Condition.Compare(Leases.KeyOf(lease), CompareTarget.LatestKeyOfSession, CompareOperator.Less, header.Revision + 1)];
    }

    private static ValueTask<(Header Header, RangeResult Result)> KeysOfAsync(EtcdCall call, long lease) =>
        call.RunAsync(RangeTransaction.Of(new RangeStep.KeysOfLease(lease)));

    private static async Task<(Header Header, TransactionResult Result)> RunAsync(EtcdCall call, Transaction transaction)
    {
        var outcome = await call.Store.TransactAsync(transaction);
        ThrowIf(outcome.Error);
        return (call.HeaderAt(outcome.Revision), outcome.Transaction!);
    }

    private static byte[] KeyOf(LeaseId lease) => Leases.KeyOf(lease.ID);

    private static long SecondsIn(ReadOnlyMemory<byte> value) =>
        BinaryPrimitives.ReadInt64LittleEndian(value.Span) / TimeSpan.MillisecondsPerSecond;
}
