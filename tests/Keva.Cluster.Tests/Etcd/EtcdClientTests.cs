using System.IO.Compression;
using System.Net;
using System.Text;
using dotnet_etcd;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using Keva.Cluster.Tests.Harness;
using static Keva.Cluster.Tests.Etcd.EtcdConnection;

namespace Keva.Cluster.Tests.Etcd;

/// <summary>What etcd's clients see of one node.</summary>
public sealed class EtcdClientTests(EtcdNode shared) : IClassFixture<EtcdNode>, IDisposable
{
    private readonly NodeUnderTest node = shared.Cluster.Nodes[0];
    private readonly EtcdConnection etcd = new(shared.Cluster.Nodes[0].EtcdAddress);
    private readonly NodeClient gateway = new($"http://{shared.Cluster.Nodes[0].EtcdAddress}");

    public void Dispose()
    {
        etcd.Dispose();
        gateway.Dispose();
    }

    [Fact]
    public async Task Both_protocols_see_the_same_keys_and_revisions_and_the_metrics_count_the_calls()
    {
        using var client = new EtcdClient(
            $"http://{node.EtcdAddress}", configureChannelOptions: options => options.Credentials = ChannelCredentials.Insecure);

        var written = await client.PutAsync("both/a", "from gRPC");
        await node.Client.SetAsync("both/b", "from HTTP");

        var read = await node.Client.GetAsync("both/a");
        Assert.Equal(("from gRPC", written.Header.Revision), (read.Text, read.TaggedRevision));
        Assert.Equal(["from gRPC", "from HTTP"], (await client.GetRangeValAsync("both/")).Values);
        Assert.Contains("/etcdserverpb.KV/Put", (await node.Client.SendAsync(HttpMethod.Get, "/metrics")).Text, StringComparison.Ordinal);
    }

    /// <summary>gRPC for .NET decodes every escape, so this test reads the header itself.</summary>
    [Fact]
    public async Task An_error_has_the_text_of_etcd_on_the_wire()
    {
        var message = new LeaseRevokeRequest { ID = 4711 }.ToByteArray();
        using var http = new HttpClient { DefaultRequestVersion = HttpVersion.Version20 };
        http.DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact;
        using var call = new ByteArrayContent([0, 0, 0, 0, (byte)message.Length, .. message]);
        call.Headers.ContentType = new("application/grpc");

        using var answer = await http.PostAsync($"http://{node.EtcdAddress}/etcdserverpb.Lease/LeaseRevoke", call);

        Assert.Equal(["etcdserver: requested lease not found"], answer.Headers.GetValues("grpc-message"));
    }

    [FactIfProgram("etcdctl")]
    [Trait(Builds.Name, Builds.Both)]
    public async Task Common_etcdctl_commands_work()
    {
        var result = await BashCommand.RunAsync(
            "set -e; etcdctl put ctl/a 1; etcdctl lock ctl/lock etcdctl get ctl/a; etcdctl member list; etcdctl endpoint status; "
            + "etcdctl endpoint health; etcdctl compact 1; etcdctl defrag; etcdctl alarm list; ! etcdctl user list",
            shared.Cluster.DirectoryPath,
            new Dictionary<string, string>
            {
                ["ETCDCTL_ENDPOINTS"] = node.EtcdAddress!,
                ["ETCDCTL_COMMAND_TIMEOUT"] = "60s",
                ["ETCDCTL_DIAL_TIMEOUT"] = "60s",
            });

        Assert.True(result.ExitCode == 0, result.Errors);
        Assert.StartsWith("OK\nctl/a\n1\n", result.Output, StringComparison.Ordinal);
        Assert.Contains($"host1, keva://{node.PeerAddress}, http://{node.EtcdAddress}", result.Output, StringComparison.Ordinal);
        Assert.Contains("Unimplemented", result.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Progress_notifications_are_monotonic_and_never_overtake_events()
    {
        const int Writes = 300;
        using var watch = await etcd.WatchAsync("progress/0");
        await watch.CreateAsync(new WatchCreateRequest { Key = Bytes("progress/1") });
        var writing = Task.WhenAll(Enumerable.Range(0, Writes).Select(async i =>
        {
            await etcd.GetAsync("progress/");
            return (await etcd.PutAsync(i % 2 == 0 ? "progress/0" : "progress/1")).Header.Revision;
        }));
        var (seen, progress) = (new List<long>(), 0L);

        while (seen.Count < Writes && !writing.IsFaulted)
        {
            var known = (await etcd.GetAsync("progress/")).Header.Revision;
            await watch.SendAsync(new WatchRequest { ProgressRequest = new() });
            WatchResponse answer;
            while ((answer = await watch.NextAsync()).WatchId >= 0)
            {
                Assert.All(answer.Events, change => Assert.True(change.Kv.ModRevision > progress));
                seen.AddRange(answer.Events.Select(change => change.Kv.ModRevision));
            }

            progress = answer.Header.Revision;
            Assert.True(progress >= seen.Append(known).Max());
        }

        Assert.Equal((await writing).Order(), seen.Order());
    }

    [Fact]
    public async Task A_watch_stream_honours_the_options_and_the_cancellation_of_each_watch()
    {
        using var watch = await etcd.WatchAsync("many/a", start: long.MaxValue);
        var deletions = new WatchCreateRequest { Key = Bytes("many/a"), WatchId = 7 };
        deletions.Filters.Add(WatchCreateRequest.Types.FilterType.Noput);
        await watch.CreateAsync(deletions);
        await watch.CreateAsync(deletions);
        Assert.True(watch.Created.Canceled);

        await etcd.PutAsync("many/a");
        await etcd.PutAsync("many/ab");
        await etcd.DeleteAsync("many/", "many0");

        var answer = await watch.NextAsync();
        Assert.Equal((7, Mvccpb.Event.Types.EventType.Delete), (answer.WatchId, Assert.Single(answer.Events).Type));
        await watch.SendAsync(new WatchRequest { CancelRequest = new() { WatchId = 7 } });
        Assert.True(await watch.NextAsync() is { WatchId: 7, Canceled: true });
    }

    [Fact]
    public async Task Leases_expire_unless_renewed_and_stay_separate_from_native_sessions()
    {
        var (lasting, brief) = (await etcd.GrantAsync(), await etcd.GrantAsync(seconds: 1));
        var session = (await node.Client.SendAsync(HttpMethod.Post, "/v1/sessions", """{"ttl":"1h"}"""u8.ToArray())).Json.GetProperty("id");
        Assert.True((await node.Client.SendAsync(HttpMethod.Put, $"/v1/storage/key/native?session={session}", [1])).IsSuccess);

        Assert.Equal(0, (await etcd.GetAsync("native")).Kvs[0].Lease);
        Assert.Equal("bad_request", (await node.Client.SendAsync(HttpMethod.Delete, $"/v1/sessions/657463646c656173{lasting:x16}")).Code);
        await Eventually.BecomesTrueAsync(
            async () => (await etcd.Leases.LeaseLeasesAsync(new())).Leases.All(lease => lease.ID != brief), "the short lease expires");

        // The ids are bare numbers that a double cannot hold.
        var lines = (await PostAsync("/v3/lease/keepalive", $$"""{"ID":{{lasting}}} {"ID":{{brief}}}""")).Text.Split('\n');
        Assert.Equal([true, false, false], lines.Select(line => line.Contains("\"TTL\": \"3600\"", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("/v3/kv/put", """{"key":"/w=="}""", 3)]
    [InlineData("/v3/kv/range", """{"key":"/2s="}""", 3)]
    [InlineData("/v3/kv/deleterange", """{"key":"/2s="}""", 3)]
    [InlineData("/v3/kv/txn", """{"compare":[{"key":"/2s="}]}""", 3)]
    [InlineData("/v3/kv/range", """{"key":"YQ==","sortTarget":"SIZE"}""", 3)]
    [InlineData("/v3/kv/range", """{"key":"YQ==","sort_order":9}""", 3)]
    [InlineData("/v3/kv/range", "{", 3)]
    [InlineData("/v3beta/kv/range", """{"key":"YQ==","revision":9e15}""", 11)]
    [InlineData("/v3/kv/lease/grant", """{"TTL":9223372036854775807}""", 11)]
    [InlineData("/v3/kv/txn", """{"success":[{"requestPut":{"key":"YQ=="}},{"requestRange":{"key":"YQ==","revision":1}}]}""", 12)]
    [InlineData("/v3/maintenance/alarm", """{"action":"DEACTIVATE"}""", 12)]
    [InlineData("/v3/maintenance/snapshot", "", 12)]
    [Trait(Builds.Name, Builds.Both)]
    public async Task The_JSON_gateway_returns_gRPC_error_codes(string path, string body, int code) =>
        Assert.Equal(code, (await PostAsync(path, body)).Json.GetProperty("code").GetInt32());

    [Theory]
    [InlineData("/livez", "ok")]
    [InlineData("/readyz", "ok")]
    [InlineData("/version", "3.5.24")]
    [InlineData("/v3/auth/status", "header")]
    [InlineData("/v3/maintenance/snapshot", "keva backup")]
    public async Task Probe_routes_and_gRPC_health_checks_answer_successfully(string path, string expected) =>
        Assert.Contains(expected, (await PostAsync(path, "")).Text, StringComparison.Ordinal);

    [Fact]
    public async Task The_health_service_of_gRPC_reports_a_serving_node()
    {
        var bytes = Marshallers.Create<byte[]>(message => message, message => message);
        var check = new Method<byte[], byte[]>(MethodType.Unary, "grpc.health.v1.Health", "Check", bytes, bytes);
        var watch = new Method<byte[], byte[]>(MethodType.ServerStreaming, "grpc.health.v1.Health", "Watch", bytes, bytes);

        using var stream = etcd.Calls.AsyncServerStreamingCall(watch, host: null, default, []);

        Assert.Equal("0801", Convert.ToHexString(await etcd.Calls.AsyncUnaryCall(check, host: null, default, [])));
        Assert.Equal("0801", Convert.ToHexString(await stream.ResponseStream.ReadAllAsync().FirstAsync()));
    }

    [Fact]
    public async Task Calls_that_need_no_token_refuse_large_requests() => Assert.Contains(
        "request is too large", (await PostAsync("/v3/cluster/member/list", new string(' ', 10_000))).Text, StringComparison.Ordinal);

    [Fact]
    [Trait(Builds.Name, Builds.Both)]
    public async Task Compressed_calls_and_streams_are_served_and_the_limit_applies_to_the_unpacked_request()
    {
        using var packing = new EtcdConnection(node.EtcdAddress, ("grpc-internal-encoding-request", "gzip"));
        using var watch = await packing.WatchAsync("packed");

        var put = await packing.PutAsync("packed", new string('x', 500_000));

        Assert.Equal(500_000, Assert.Single(await watch.EventsThroughAsync(put.Header.Revision)).Kv.Value.Length);
        Assert.Equal("etcdserver: request is too large", (await RefusalOfAsync(packing.PutAsync("a", new string('x', 20 << 20)))).Detail);
    }

    [Fact]
    public async Task A_lock_passes_to_the_next_waiter_and_skips_a_waiter_that_cancelled()
    {
        var locks = new V3Lockpb.Lock.LockClient(etcd.Calls);
        var name = Bytes("mutex");
        using var giveUp = new CancellationTokenSource();
        var held = await locks.LockAsync(new() { Name = name, Lease = await etcd.GrantAsync() });
        var impatient = locks.LockAsync(new() { Name = name, Lease = await etcd.GrantAsync() }, cancellationToken: giveUp.Token);
        await WaitForKeysAsync("mutex", 2);
        var next = locks.LockAsync(new() { Name = name, Lease = await etcd.GrantAsync() }).ResponseAsync;
        await WaitForKeysAsync("mutex", 3);

        await giveUp.CancelAsync();
        await RefusalOfAsync(impatient);
        await WaitForKeysAsync("mutex", 2);
        Assert.False(next.IsCompleted);
        await locks.UnlockAsync(new() { Key = held.Key });

        Assert.Equal((await next.WaitAsync(Eventually.Deadline)).Key, Assert.Single((await etcd.GetAsync("mutex/", "mutex0")).Kvs).Key);
    }

    [Fact]
    public async Task An_observer_of_an_election_sees_each_leader_and_each_proclamation()
    {
        var election = new V3Electionpb.Election.ElectionClient(etcd.Calls);
        var name = Bytes("vote");
        using var observer = election.Observe(new() { Name = name });
        async Task<string> NextAsync()
        {
            Assert.True(await observer.ResponseStream.MoveNext().WaitAsync(Eventually.Deadline));
            return observer.ResponseStream.Current.Kv.Value.ToStringUtf8();
        }

        Assert.Equal("election: no leader", (await RefusalOfAsync(election.LeaderAsync(new() { Name = name }))).Detail);
        var first = (await election.CampaignAsync(new() { Name = name, Lease = await etcd.GrantAsync(), Value = Bytes("a") })).Leader;
        Assert.Equal("a", await NextAsync());
        var second = election.CampaignAsync(new() { Name = name, Lease = await etcd.GrantAsync(), Value = Bytes("c") }).ResponseAsync;
        await election.ProclaimAsync(new() { Leader = first, Value = Bytes("b") });
        Assert.Equal("b", await NextAsync());
        await election.ResignAsync(new() { Leader = first });

        Assert.Equal("c", await NextAsync());
        Assert.Equal((await second).Leader.Key, (await election.LeaderAsync(new() { Name = name })).Kv.Key);
        Assert.Equal("election: not leader", (await RefusalOfAsync(election.ProclaimAsync(new() { Leader = first }))).Detail);
    }

    [Fact]
    public async Task A_repeated_lock_call_keeps_its_queue_position_until_the_client_cancels()
    {
        var locks = new V3Lockpb.Lock.LockClient(etcd.Calls);
        var lease = await etcd.GrantAsync();
        var key = FormattableString.Invariant($"again/{lease:x}");
        await etcd.PutAsync("again/holder");
        var place = (await etcd.PutAsync(key, lease: lease)).Header.Revision;

        using (locks.LockAsync(new() { Name = Bytes("again"), Lease = lease }))
        {
            await Eventually.BecomesTrueAsync(async () => (await etcd.GetAsync(key)).Kvs[0].Version == 2, "the call waits");
            Assert.Equal(place, (await etcd.GetAsync(key)).Kvs[0].CreateRevision);
        }

        await WaitForKeysAsync("again", 1);
    }

    [Theory]
    [InlineData("/etcdserverpb.KV/Put", "0a03637574120576616c7565")]
    [InlineData("/etcdserverpb.Lease/LeaseKeepAlive", "0807")]
    public async Task The_port_refuses_a_gzip_stream_that_is_cut_short_at_any_byte(string path, string message)
    {
        using var packed = new MemoryStream();
        await using (var gzip = new GZipStream(packed, CompressionLevel.NoCompression))
        {
            await gzip.WriteAsync(Convert.FromHexString(message));
        }

        var whole = packed.ToArray();
        for (var length = 1; length <= whole.Length; length++)
        {
            var status = await CallAsync(path, whole[..length], ("grpc-encoding", "gzip"), isCompressed: true);
            Assert.Equal(length < whole.Length ? StatusCode.InvalidArgument : StatusCode.OK, status);
        }
    }

    [Theory]
    [InlineData("/v3lockpb.Lock/Lock", "200m")]
    [InlineData("/v3electionpb.Election/Campaign", "200000u")]
    public async Task A_waiting_call_ends_at_its_deadline_and_leaves_no_claim(string path, string timeout)
    {
        await etcd.PutAsync("timed/holder");
        var request = new V3Lockpb.LockRequest { Name = Bytes("timed"), Lease = await etcd.GrantAsync() };

        Assert.Equal(StatusCode.DeadlineExceeded, await CallAsync(path, request.ToByteArray(), ("grpc-timeout", timeout)));

        Assert.Equal(1, (await etcd.GetAsync("timed/", "timed0")).Count);
    }

    [Theory]
    [InlineData("99999999H")]
    [InlineData("999999999H")]
    [InlineData("-5S")]
    [InlineData("5")]
    public async Task A_call_ignores_an_invalid_or_endless_timeout(string timeout)
    {
        var request = new V3Lockpb.LockRequest { Name = Bytes(timeout) };

        Assert.Equal(StatusCode.OK, await CallAsync("/v3lockpb.Lock/Lock", request.ToByteArray(), ("grpc-timeout", timeout)));
    }

    [Theory]
    [InlineData("/etcdserverpb.Lease/LeaseKeepAlive", "0807")]
    [InlineData("/etcdserverpb.Watch/Watch", "1a00")]
    public async Task A_stream_whose_deadline_passes_between_its_answers_logs_no_error(string path, string message)
    {
        foreach (var timeout in (string[])["1m", "2m", "4m", "8m", "16m"])
        {
            var status = await CallAsync(path, Convert.FromHexString(message), ("grpc-timeout", timeout), times: 2000);
            Assert.True(status is StatusCode.DeadlineExceeded or StatusCode.OK, status.ToString());
        }

        Assert.DoesNotContain("Exception", node.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_page_of_another_site_cannot_write() => Assert.Equal(
        HttpStatusCode.Forbidden,
        (await gateway.SendAsync(HttpMethod.Post, "/v3/kv/put", """{"key":"YQ=="}"""u8.ToArray(), header: ("Origin", "http://a.example")))
            .Status);

    [Fact]
    public async Task Creating_a_space_requires_force_and_makes_its_keys_unavailable_to_etcd_clients()
    {
        using var open = await etcd.WatchAsync("space/a");
        Assert.Equal("precondition_failed", (await node.Client.SendAsync(HttpMethod.Put, "/v1/spaces/space/")).Code);

        Assert.True((await node.Client.SendAsync(HttpMethod.Put, "/v1/spaces/space/?force=true")).IsSuccess);

        Assert.Equal(StatusCode.Unavailable, (await RefusalOfAsync(open.NextAsync())).StatusCode);
        using var resumed = await etcd.WatchAsync("space/a");
        Assert.True(resumed.Created.Canceled);
        Task[] calls = [etcd.PutAsync("space/a"), etcd.GetAsync("space/a"), etcd.GetAsync("s", "t"), etcd.DeleteAsync("s", "space/\0")];
        await Assert.AllAsync(calls, async call => Assert.Equal(StatusCode.InvalidArgument, (await RefusalOfAsync(call)).StatusCode));
        Assert.Equal(0, (await etcd.GetAsync("s", "space/")).Count);
    }

    private Task WaitForKeysAsync(string name, int count) => Eventually.BecomesTrueAsync(
        async () => (await etcd.GetAsync($"{name}/", $"{name}0")).Count == count, $"the lock has {count} claims");

    /// <summary>Sends a short message of gRPC without a client's help. Returns the status.</summary>
    private async Task<StatusCode> CallAsync(
        string path, byte[] message, (string Name, string Value) header, bool isCompressed = false, int times = 1)
    {
        byte[] frame = [Convert.ToByte(isCompressed), 0, 0, 0, checked((byte)message.Length), .. message];
        using var http = new HttpClient { Timeout = Eventually.Deadline };
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{node.EtcdAddress}{path}")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Headers = { { header.Name, header.Value } },
            Content = new ByteArrayContent([.. Enumerable.Repeat(frame, times).SelectMany(bytes => bytes)]),
        };
        request.Content.Headers.ContentType = new("application/grpc");
        using var response = await http.SendAsync(request);
        var status = response.Headers.Concat(response.TrailingHeaders).Single(one => one.Key == "grpc-status");
        return Enum.Parse<StatusCode>(status.Value.Single());
    }

    private Task<Answer> PostAsync(string path, string body) => gateway.SendAsync(HttpMethod.Post, path, Encoding.UTF8.GetBytes(body));
}
