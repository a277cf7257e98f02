using System.Collections.Frozen;
using Keva.Etcd.Calls;
using Keva.Etcd.Wire;

namespace Keva.Etcd.Transport;

/// <summary>The calls that Keva serves. Each row gives a call both its gRPC method and its route in the JSON gateway.</summary>
internal static class MethodTable
{
    private const string Lock = "v3lockpb.Lock";
    private const string Election = "v3electionpb.Election";
    private const string Health = "grpc.health.v1.Health";

    public static readonly IReadOnlyList<EtcdMethod> All =
    [
        new UnaryMethod<RangeRequest, RangeAnswer>("KV", "Range", "/kv/range", KeyCalls.RangeAsync),
        new UnaryMethod<PutRequest, PutAnswer>("KV", "Put", "/kv/put", KeyCalls.PutAsync),
        new UnaryMethod<DeleteRequest, DeleteAnswer>("KV", "DeleteRange", "/kv/deleterange", KeyCalls.DeleteAsync),
        new UnaryMethod<TxnRequest, TxnAnswer>("KV", "Txn", "/kv/txn", KeyCalls.TransactAsync),
        new UnaryMethod<CompactRequest, BareAnswer>("KV", "Compact", "/kv/compaction", KeyCalls.CompactAsync),
        new StreamMethod<WatchRequest, WatchAnswer>("Watch", "Watch", "/watch", WatchStream.ServeAsync),
        new UnaryMethod<GrantRequest, LeaseAnswer>("Lease", "LeaseGrant", "/lease/grant", LeaseCalls.GrantAsync),
        new UnaryMethod<LeaseId, BareAnswer>("Lease", "LeaseRevoke", "/lease/revoke", LeaseCalls.RevokeAsync),
        new StreamMethod<LeaseId, LeaseAnswer>("Lease", "LeaseKeepAlive", "/lease/keepalive", LeaseCalls.KeepAliveAsync),
        new UnaryMethod<TimeToLiveRequest, TimeToLiveAnswer>("Lease", "LeaseTimeToLive", "/lease/timetolive", LeaseCalls.TimeToLiveAsync),
        new UnaryMethod<Nothing, LeasesAnswer>("Lease", "LeaseLeases", "/lease/leases", (call, _) => LeaseCalls.ListAsync(call)),
        new UnaryMethod<ClaimRequest, LockAnswer>(Lock, "Lock", "/lock/lock", ElectionCalls.LockAsync) { Waits = true },
        new UnaryMethod<UnlockRequest, BareAnswer>(Lock, "Unlock", "/lock/unlock", ElectionCalls.UnlockAsync),
        new UnaryMethod<ClaimRequest, CampaignAnswer>(Election, "Campaign", "/election/campaign", ElectionCalls.CampaignAsync)
        {
            Waits = true,
        },
        new UnaryMethod<LeadersRequest, BareAnswer>(Election, "Proclaim", "/election/proclaim", ElectionCalls.ProclaimAsync),
        new UnaryMethod<LeadersRequest, BareAnswer>(Election, "Resign", "/election/resign", ElectionCalls.ResignAsync),
        new UnaryMethod<ElectionName, LeaderAnswer>(Election, "Leader", "/election/leader", ElectionCalls.LeaderAsync),
        new StreamMethod<ElectionName, LeaderAnswer>(Election, "Observe", "/election/observe", ElectionCalls.ObserveAsync),

        // Patroni lists the members before it sends its password.
        new UnaryMethod<MembersRequest, MembersAnswer>("Cluster", "MemberList", "/cluster/member/list", ClusterCalls.MembersAsync)
        {
            NeedsToken = false,
        },
        new UnaryMethod<Nothing, StatusAnswer>(
            "Maintenance", "Status", "/maintenance/status", (call, _) => Task.FromResult(ClusterCalls.Status(call))),
        new UnaryMethod<AlarmRequest, BareAnswer>(
            "Maintenance", "Alarm", "/maintenance/alarm", (call, request) => Task.FromResult(ClusterCalls.Alarms(call, request))),
        new UnaryMethod<Nothing, BareAnswer>(
            "Maintenance", "Defragment", "/maintenance/defragment", (call, _) => Task.FromResult(ClusterCalls.Defragment(call))),
        new UnaryMethod<AuthenticateRequest, AuthenticateAnswer>(
            "Auth", "Authenticate", "/auth/authenticate", (call, request) => Task.FromResult(ClusterCalls.Authenticate(call, request)))
        {
            NeedsToken = false,
        },
        new UnaryMethod<Nothing, AuthStatusAnswer>(
            "Auth", "AuthStatus", "/auth/status", (call, _) => Task.FromResult(ClusterCalls.AuthStatus(call)))
        {
            NeedsToken = false,
        },
        new UnaryMethod<Nothing, HealthAnswer>(Health, "Check", null, (call, _) => Task.FromResult(ClusterCalls.Health(call)))
        {
            NeedsToken = false,
        },
        new StreamMethod<Nothing, HealthAnswer>(Health, "Watch", null, ClusterCalls.WatchHealthAsync) { NeedsToken = false },
    ];

    public static readonly FrozenDictionary<string, EtcdMethod> ByGrpcPath =
        All.ToFrozenDictionary(method => method.GrpcPath, StringComparer.Ordinal);

    public static readonly FrozenDictionary<string, EtcdMethod> ByJsonPath = (
        from method in All
        where method.JsonPath is not null
        from version in (string[])["/v3", "/v3beta"]
        from folder in (string[])(method.JsonPath!.StartsWith("/lease/", StringComparison.Ordinal) ? ["", "/kv"] : [""])
        select KeyValuePair.Create(version + folder + method.JsonPath, method)).ToFrozenDictionary(StringComparer.Ordinal);
}
