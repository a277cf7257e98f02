using System.Collections.Frozen;
using Keva.Etcd.Calls;
using Keva.Etcd.Wire;

namespace Keva.Etcd.Transport;

/// <summary>The calls that Keva serves. Each row gives a call both its gRPC method and its route in the JSON gateway.</summary>
internal static class MethodTable
{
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
