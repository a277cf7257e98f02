using System.Threading.Channels;
using Keva.Etcd.Wire;
using Keva.Node.Gateway;
using Keva.Node.Services.Sessions;
using Keva.Store;
using Keva.Store.Ranges;
using static Keva.Etcd.Calls.EtcdErrors;

namespace Keva.Etcd.Calls;

/// <summary>The service <c>Lease</c>. A client has the same rights to a lease as to all keys of the lease.</summary>
internal static class LeaseCalls
{
    private const int BytesPerLease = 32;

    public static async Task<LeaseAnswer> GrantAsync(EtcdCall call, GrantRequest request)
    {
        ThrowIf(request.TTL > LeaseService.MaxSeconds, LeaseTtlTooLarge);
        var lease = await call.Services.Leases.GrantAsync(request.ID, request.TTL);
        ThrowIf(lease.Error == LeaseService.Exists, LeaseExists);
        return AnswerOf(call, lease);
    }

    public static async Task<BareAnswer> RevokeAsync(EtcdCall call, LeaseId request) =>
        new() { Header = HeaderOf(call, await call.Services.Leases.RevokeAsync(request.ID)) };

    /// <summary>
    /// A client renews all its leases on one stream. So the renewals that arrive during one write to the log share the next write.
    /// </summary>
    public static async Task KeepAliveAsync(EtcdCall call, CallStream<LeaseId, LeaseAnswer> stream)
    {
        var waiting = Channel.CreateBounded<long>(LeaseService.MaxRenewals);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(stream.Ended);
        var reading = CollectAsync(stream.Requests, waiting.Writer, over.Token);
        try
        {
            while (await waiting.Reader.WaitToReadAsync(stream.Ended))
            {
                var ids = new List<long>();
                while (ids.Count < LeaseService.MaxRenewals && waiting.Reader.TryRead(out var id))
                {
                    ids.Add(id);
                }

                // An error ends the stream, so it comes last.
                foreach (var lease in (await call.Services.Leases.RenewAsync(ids)).OrderBy(lease => lease.Error is not null))
                {
                    await stream.SendAsync(AnswerOf(call, lease));
                }
            }

            await reading;
        }
        finally
        {
            await over.CancelAsync();
            await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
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
            Keys = { lease.SecondsLeft < 0 ? [] : keys.Select(record => AnswerMapper.Bytes(record.Key)) },
        };
    }

    public static async Task<LeasesAnswer> ListAsync(EtcdCall call)
    {
        var answer = new LeasesAnswer();
        for (ReadOnlyMemory<byte>? next = ReadOnlyMemory<byte>.Empty; next is { } after;)
        {
            var page = await call.Node.Services.Keys.ListAsync(new KeyRange { Prefix = Leases.Prefix, After = after });
            ThrowIf(page.Error);
            call.ReserveAnswer((long)(answer.Leases.Count + page.Keys.Count) * BytesPerLease);
            long[] ids = [.. page.Keys.Select(lease => SystemKeys.IsSession(lease.Key.Span, out var session) ? Leases.IdOf(session) : 0)];
            var refusals = await Task.WhenAll(ids.Select(call.Services.Leases.CheckRightToReadAsync));
            ThrowIf(Array.Find(refusals, refusal => refusal is { Right: null }));
            answer.Leases.AddRange(ids.Where((_, index) => refusals[index] is null).Select(id => new LeaseId { ID = id }));
            answer.Header = call.HeaderAt(page.StoreRevision);
            next = page.Next;
        }

        return answer;
    }

    private static async Task CollectAsync(IAsyncEnumerable<LeaseId> requests, ChannelWriter<long> waiting, CancellationToken cancellation)
    {
        try
        {
            await foreach (var request in requests.WithCancellation(cancellation))
            {
                await waiting.WriteAsync(request.ID, cancellation);
            }
        }
        finally
        {
            waiting.Complete();
        }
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
