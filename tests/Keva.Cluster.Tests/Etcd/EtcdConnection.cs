using System.Text;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Etcd;

/// <summary>The gRPC services of dotnet-etcd for one server. Unlike that library's client, they never repeat a call.</summary>
internal sealed class EtcdConnection : IDisposable
{
    private readonly GrpcChannel channel;

    public EtcdConnection(string? address, params (string Name, string Value)[] headers)
    {
        // A waiting call sends no headers, and may last as long as its test.
        var http = new HttpClient { Timeout = 5 * Eventually.Deadline };
        var options = new GrpcChannelOptions { HttpClient = http, DisposeHttpClient = true, MaxReceiveMessageSize = null };
        channel = GrpcChannel.ForAddress($"http://{address}", options);
        Calls = channel.Intercept(_ => [.. headers.Select(header => new Metadata.Entry(header.Name, header.Value))]);
    }

    public CallInvoker Calls { get; }

    public KV.KVClient Keys => new(Calls);

    public Lease.LeaseClient Leases => new(Calls);

    public static ByteString Bytes(string text) => ByteString.CopyFrom(text, Encoding.Latin1);

    public static string NewAddress() => FormattableString.Invariant($"127.0.0.1:{FreePorts.Next()}");

    /// <summary>Starts a cluster in which every node serves etcd's clients.</summary>
    public static async Task<ClusterUnderTest> StartClusterAsync(
        ITestOutputHelper output, int size, string[]? settings = null, Dictionary<string, string>? environment = null)
    {
        var cluster = new ClusterUnderTest(output, size, settings);
        try
        {
            Array.ForEach(cluster.Nodes, node => (node.EtcdAddress, node.Environment) = (NewAddress(), environment));
            cluster.StartAll();
            await Task.WhenAll(cluster.Nodes.Select(node => WaitUntilHealthyAsync(node.EtcdAddress)));
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public static async Task WaitUntilHealthyAsync(string? address)
    {
        using var http = new NodeClient($"http://{address}");
        await Eventually.BecomesTrueAsync(async () => (await http.SendAsync(HttpMethod.Get, "/health")).IsSuccess, $"{address} is healthy");
    }

    public static async Task<Status> RefusalOfAsync(Task call) => (await Assert.ThrowsAsync<RpcException>(() => call)).Status;

    public static Task<Status> RefusalOfAsync<T>(AsyncUnaryCall<T> call) => RefusalOfAsync(call.ResponseAsync);

    public Task<PutResponse> PutAsync(string key, string value = "", long lease = 0) =>
        Keys.PutAsync(new PutRequest { Key = Bytes(key), Value = Bytes(value), Lease = lease }).ResponseAsync;

    public Task<RangeResponse> GetAsync(string key, string end = "", long revision = 0) =>
        Keys.RangeAsync(new RangeRequest { Key = Bytes(key), RangeEnd = Bytes(end), Revision = revision }).ResponseAsync;

    public Task<DeleteRangeResponse> DeleteAsync(string key, string end = "", bool previous = false) =>
        Keys.DeleteRangeAsync(new DeleteRangeRequest { Key = Bytes(key), RangeEnd = Bytes(end), PrevKv = previous }).ResponseAsync;

    public async Task<long> GrantAsync(long seconds = 3600) => (await Leases.LeaseGrantAsync(new LeaseGrantRequest { TTL = seconds })).ID;

    /// <summary>Renews the leases on one stream, without waiting for answers in between. Returns the time to live of each.</summary>
    public async Task<long[]> RenewAsync(params long[] leases)
    {
        using var stream = Leases.LeaseKeepAlive();
        var answers = stream.ResponseStream.ReadAllAsync().Take(leases.Length).Select(answer => answer.TTL).ToArrayAsync();
        foreach (var lease in leases)
        {
            await stream.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = lease });
        }

        return await answers;
    }

    public async Task<EtcdWatch> WatchAsync(string key, string end = "", long start = 0, bool previous = false)
    {
        var watch = new EtcdWatch(new Watch.WatchClient(Calls).Watch());
        await watch.CreateAsync(new() { Key = Bytes(key), RangeEnd = Bytes(end), StartRevision = start, PrevKv = previous });
        return watch;
    }

    public void Dispose() => channel.Dispose();
}
