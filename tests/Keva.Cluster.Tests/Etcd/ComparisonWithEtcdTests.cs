using System.Globalization;
using System.Text.RegularExpressions;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using Keva.Cluster.Tests.Harness;
using static Keva.Cluster.Tests.Etcd.EtcdConnection;

namespace Keva.Cluster.Tests.Etcd;

/// <summary>A real etcd and Keva get the same requests.</summary>
public sealed partial class ComparisonWithEtcdTests(ITestOutputHelper output)
{
    private const int Requests = 3000;

    [FactIfProgram("etcd")]
    public async Task Random_requests_get_the_same_answers_errors_and_events()
    {
        await using var cluster = await StartClusterAsync(output, size: 1);
        var (address, peer) = (NewAddress(), $"http://{NewAddress()}");
        await using var real = KevaProcess.Start(
            [
                "--data-dir", Path.Combine(cluster.DirectoryPath, "etcd"), "--listen-client-urls", $"http://{address}",
                "--advertise-client-urls",
                $"http://{address}", "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster",
                $"default={peer}",
            ],
            program: "etcd");
        await WaitUntilHealthyAsync(address);
        using var etcd = new EtcdConnection(address);
        using var keva = new EtcdConnection(cluster.Nodes[0].EtcdAddress);

        // A lease takes a revision in Keva, but not in etcd. So the test compares revisions by their places in these lists.
        List<long> ofEtcd = [(await etcd.PutAsync("a")).Header.Revision];
        List<long> ofKeva = [(await keva.PutAsync("a")).Header.Revision];
        await CompareAsync(Enumerable.Range(0, Requests), mayCompact: false);
        Assert.InRange(ofEtcd.Count, Requests / 5, Requests);
        Assert.Equal(await EventsAsync(etcd, ofEtcd), await EventsAsync(keva, ofKeva));

        await CompareAsync(Enumerable.Range(Requests, Requests / 3), mayCompact: true);
        Assert.Equal(await FloorAsync(etcd, ofEtcd), await FloorAsync(keva, ofKeva));

        async Task CompareAsync(IEnumerable<int> seeds, bool mayCompact)
        {
            foreach (var seed in seeds)
            {
                var request = new RandomRequests(seed, ofEtcd).Next(mayCompact);
                var expected = await CallAsync(etcd, request);
                var actual = await CallAsync(keva, new RandomRequests(seed, ofKeva).Next(mayCompact));
                if (expected.Revision > ofEtcd[^1])
                {
                    ofEtcd.Add(expected.Revision);
                    ofKeva.Add(actual.Revision);
                }

                var wanted = Normalize(expected.Text, ofEtcd);
                var got = Normalize(actual.Text, ofKeva);
                Assert.True(wanted == got, $"request {seed}: {request}\netcd: {wanted}\nKeva: {got}");
            }
        }
    }

    private static async Task<int> FloorAsync(EtcdConnection server, List<long> revisions)
    {
        using var watch = await server.WatchAsync("\0", "\0", revisions[0]);
        return revisions.IndexOf((await watch.NextAsync()).CompactRevision);
    }

    private static async Task<string[]> EventsAsync(EtcdConnection server, List<long> revisions)
    {
        using var watch = await server.WatchAsync("\0", "\0", revisions[0], previous: true);
        return [.. (await watch.EventsThroughAsync(revisions[^1])).Select(change => Normalize(change.ToString(), revisions))];
    }

    private static async Task<(string Text, long Revision)> CallAsync(EtcdConnection server, IMessage request)
    {
        try
        {
            IMessage answer = request switch
            {
                PutRequest put => await server.Keys.PutAsync(put),
                RangeRequest range => await server.Keys.RangeAsync(range),
                DeleteRangeRequest delete => await server.Keys.DeleteRangeAsync(delete),
                TxnRequest transaction => await server.Keys.TxnAsync(transaction),
                CompactionRequest compaction => await server.Keys.CompactAsync(compaction),
                LeaseGrantRequest grant => await server.Leases.LeaseGrantAsync(grant),
                LeaseRevokeRequest revoke => await server.Leases.LeaseRevokeAsync(revoke),
                _ => Stable(await server.Leases.LeaseTimeToLiveAsync((LeaseTimeToLiveRequest)request)),
            };
            return (answer.ToString()!, ((ResponseHeader)answer.Descriptor.FindFieldByName("header").Accessor.GetValue(answer)).Revision);
        }
        catch (RpcException refusal)
        {
            return ($"{refusal.StatusCode}: {refusal.Status.Detail}", 0);
        }
    }

    // The remaining time depends on the clock, and etcd lists a lease's keys in a random order.
    private static LeaseTimeToLiveResponse Stable(LeaseTimeToLiveResponse answer) => new()
    {
        Header = answer.Header,
        ID = answer.ID,
        TTL = Math.Sign(answer.TTL),
        GrantedTTL = answer.GrantedTTL,
        Keys = { answer.Keys.OrderBy(key => key.ToBase64(), StringComparer.Ordinal) },
    };

    private static string Normalize(string answer, List<long> revisions) => RevisionOfKey().Replace(
        Header().Replace(answer, "header"), found => $"#{revisions.IndexOf(long.Parse(found.Value, CultureInfo.InvariantCulture))}");

    [GeneratedRegex("\"header\": {[^}]*}", RegexOptions.NonBacktracking)]
    private static partial Regex Header();

    [GeneratedRegex("(?<=Revision\": \")[0-9]+", RegexOptions.None, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex RevisionOfKey();
}
