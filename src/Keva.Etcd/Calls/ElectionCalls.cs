using Google.Protobuf;
using Grpc.Core;
using Keva.Etcd.Wire;
using Keva.Node.Services.Locks;
using Keva.Store;
using Keva.Store.Ranges;
using static Keva.Etcd.Calls.EtcdErrors;

namespace Keva.Etcd.Calls;

/// <summary>The services <c>Lock</c> and <c>Election</c>. A lock is an election without values.</summary>
internal static class ElectionCalls
{
    private const int DefaultLeaseSeconds = 60;

    // Clients compare the whole text of these errors.
    private static readonly Status Expired = new(StatusCode.Unknown, "mutex: session is expired");
    private static readonly Status NotLeader = new(StatusCode.Unknown, "election: not leader");
    private static readonly Status NoLeader = new(StatusCode.Unknown, "election: no leader");
    private static readonly Status MissingLeaderKey = new(StatusCode.Unknown, "\"leader\" field must be provided");

    public static async Task<LockAnswer> LockAsync(EtcdCall call, ClaimRequest request)
    {
        var won = await CampaignAsync(call, request);
        return new LockAnswer { Header = won.Header, Key = won.Leader.Key };
    }

    public static async Task<BareAnswer> UnlockAsync(EtcdCall call, UnlockRequest request) =>
        new() { Header = (await KeyCalls.DeleteAsync(call, new DeleteRequest { Key = request.Key })).Header };

    public static async Task<CampaignAnswer> CampaignAsync(EtcdCall call, ClaimRequest request)
    {
        var lease = request.Lease;
        if (lease == 0)
        {
            lease = (await LeaseCalls.GrantAsync(call, new GrantRequest { TTL = DefaultLeaseSeconds })).ID;
        }

        var queue = new EtcdLockQueue(call.Services, request.Name.Memory);
        var (error, claim) = await queue.JoinAsync(lease, request.Value.Memory, call.Ended);
        ThrowIf(error);

        // A waiting call counts towards no memory budget, so it must not keep the value.
        request.Value = ByteString.Empty;
        call.ReleaseAll();
        var revision = await WaitAsync(call, queue, claim);
        return new CampaignAnswer
        {
            Header = call.HeaderAt(revision),
            Leader = new Claim { Name = request.Name, Key = AnswerMapper.Bytes(claim.Key), Rev = claim.CreateRevision, Lease = lease },
        };
    }

    public static async Task<BareAnswer> ProclaimAsync(EtcdCall call, LeadersRequest request)
    {
        var claim = ClaimOf(request);
        var (header, result) = await RunForAsync(call, claim, new RangeStep.Put(claim.Key.Memory, request.Value.Memory, claim.Lease));
        ThrowIf(!result.Succeeded, NotLeader);
        return new BareAnswer { Header = header };
    }

    public static async Task<BareAnswer> ResignAsync(EtcdCall call, LeadersRequest request)
    {
        var claim = ClaimOf(request);
        var (header, _) = await RunForAsync(call, claim, new RangeStep.Delete(KeyInterval.ForKey(claim.Key.Memory)));
        return new BareAnswer { Header = header };
    }

    public static async Task<LeaderAnswer> LeaderAsync(EtcdCall call, ElectionName request)
    {
        var (revision, leader) = await ReadLeaderAsync(call, new EtcdLockQueue(call.Services, request.Name.Memory));
        ThrowIf(leader.IsNone, NoLeader);
        return new LeaderAnswer { Header = call.HeaderAt(revision), Kv = AnswerMapper.EntryOf(leader) };
    }

    /// <summary>Reports the leader, each of its proclamations, and each later leader.</summary>
    public static async Task ObserveAsync(EtcdCall call, CallStream<ElectionName, LeaderAnswer> stream)
    {
        var request = await stream.Requests.FirstOrDefaultAsync(stream.Ended) ?? new ElectionName();
        var queue = new EtcdLockQueue(call.Services, request.Name.Memory);
        var reported = 0L;
        while (true)
        {
            stream.Ended.ThrowIfCancellationRequested();
            var (revision, leaderKey) = await ReportLeaderAsync();
            call.ReleaseAll();
            ThrowIf(await queue.FollowAsync(leaderKey, revision, WantsMoreAsync, stream.Ended));

            async Task<bool> WantsMoreAsync(KeyChange change)
            {
                var isProclamation = leaderKey.Length > 0 && change.Kind == KeyChangeKind.Set;
                await (isProclamation ? ReportAsync(change.Record, change.Revision) : Task.CompletedTask);
                return isProclamation;
            }
        }

        async Task<(long Revision, byte[] Key)> ReportLeaderAsync()
        {
            var (revision, leader) = await ReadLeaderAsync(call, queue);
            if (!leader.IsNone && leader.ModRevision != reported)
            {
                await ReportAsync(leader, revision);
            }

            return (revision, leader.IsNone ? [] : leader.Key.ToArray());
        }

        Task ReportAsync(KeyValueRecord claim, long revision)
        {
            reported = claim.ModRevision;
            var answer = new LeaderAnswer { Header = call.HeaderAt(revision), Kv = AnswerMapper.EntryOf(claim) };
            return call.SendEventsAsync(claim.ContentSize, () => stream.SendAsync(answer), stream.Ended);
        }
    }

    /// <summary>After <c>Unavailable</c>, the client repeats its call at another node. So the claim then keeps its queue entry.</summary>
    private static async Task<long> WaitAsync(EtcdCall call, EtcdLockQueue queue, QueuedClaim claim)
    {
        try
        {
            var (error, _, revision) = await queue.WaitAsync(claim, call.Ended);
            ThrowIf(error == EtcdLockQueue.Gone, Expired);
            ThrowIf(error);
            return revision;
        }
        catch (Exception exception) when (call.IsAbandoned() || exception is RpcException { StatusCode: StatusCode.ResourceExhausted })
        {
            await queue.WithdrawAsync(claim);
            throw;
        }
    }

    private static async Task<(long Revision, KeyValueRecord Claim)> ReadLeaderAsync(EtcdCall call, EtcdLockQueue queue)
    {
        var (header, result) = await call.RunAsync(queue.ReadOldest);
        return (header.Revision, result.Steps[0].Records is [var claim] ? claim : default);
    }

    private static Claim ClaimOf(LeadersRequest request)
    {
        ThrowIf(request.Leader is null, MissingLeaderKey);
        ThrowIf(request.Leader!.Key.IsEmpty, EmptyKey);
        return request.Leader;
    }

    // Revision 0 would match a missing key.
    private static ValueTask<(Header Header, RangeResult Result)> RunForAsync(EtcdCall call, Claim claim, RangeStep step) =>
        call.RunAsync(new RangeTransaction([EtcdLockQueue.StillExists(claim.Key.Memory, claim.Rev > 0 ? claim.Rev : -1)], [step], []));
}
