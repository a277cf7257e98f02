using Keva.Etcd.Wire;
using Keva.Node.Gateway;
using Keva.Node.Service.Sessions;
using Keva.Store;
using Keva.Store.Ranges;
using static Keva.Etcd.Calls.EtcdErrors;

namespace Keva.Etcd.Calls;

/// <summary>The service <c>Lease</c>. Every client may see which leases exist, but their keys need the usual rights.</summary>
internal static class LeaseCalls
{
    private const int BytesPerLease = 32;

    public static async Task<LeaseAnswer> GrantAsync(EtcdCall call, GrantRequest request)
    {
        ThrowIf(request.TTL > LeaseService.MaxSeconds, LeaseTooLong);
        var lease = await call.Services.Leases.GrantAsync(request.ID, request.TTL);
        ThrowIf(lease.Error == LeaseService.Exists, LeaseExists);
        return AnswerOf(call, lease);
    }

    public static async Task<BareAnswer> RevokeAsync(EtcdCall call, LeaseId request) =>
        new() { Header = HeaderOf(call, await call.Services.Leases.RevokeAsync(request.ID)) };

    public static async Task KeepAliveAsync(EtcdCall call, CallStream<LeaseId, LeaseAnswer> stream)
    {
        await foreach (var request in stream.Requests.WithCancellation(stream.Ended))
        {
            await stream.SendAsync(AnswerOf(call, await call.Services.Leases.RenewAsync(request.ID)));
        }
    }

    public static async Task<TimeToLiveAnswer> TimeToLiveAsync(EtcdCall call, TimeToLiveRequest request)
    {
        var keys = request.Keys ? await KeysOfAsync(call, request.ID) : [];
        var lease = await call.Services.Leases.DescribeAsync(request.ID);
        return new TimeToLiveAnswer
        {
            Header = HeaderOf(call, lease),
            ID = request.ID,
            TTL = lease.SecondsLeft,
            GrantedTTL = lease.Seconds,
            Keys = { lease.SecondsLeft < 0 ? [] : keys.Select(record => Answers.Bytes(record.Key)) },
        };
    }

    public static async Task<LeasesAnswer> ListAsync(EtcdCall call)
    {
        var answer = new LeasesAnswer();
        for (ReadOnlyMemory<byte>? next = ReadOnlyMemory<byte>.Empty; next is { } after;)
        {
            var page = await call.Node.Services.Keys.ListAsync(new KeyRange { Prefix = Leases.Prefix, After = after });
            ThrowIf(page.Error);
            call.HoldAnswer((long)(answer.Leases.Count + page.Keys.Count) * BytesPerLease);
            answer.Leases.AddRange(page.Keys.Select(lease =>
                new LeaseId { ID = SystemKeys.IsSession(lease.Key.Span, out var session) ? Leases.IdOf(session) : 0 }));
            answer.Header = call.HeaderAt(page.StoreRevision);
            next = page.Next;
        }

        return answer;
    }

    private static async Task<IReadOnlyList<KeyValueRecord>> KeysOfAsync(EtcdCall call, long lease) =>
        (await call.RunAsync(RangeTransaction.Of(new RangeStep.KeysOfLease(lease)))).Result.Steps[0].Records;

    private static LeaseAnswer AnswerOf(EtcdCall call, LeaseOutcome lease) =>
        new() { Header = HeaderOf(call, lease), ID = lease.Id, TTL = lease.Seconds };

    private static Header HeaderOf(EtcdCall call, LeaseOutcome lease)
    {
        ThrowIf(lease.Error);
        return call.HeaderAt(lease.Revision);
    }
}
