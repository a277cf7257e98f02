using Etcdserverpb;
using Grpc.Core;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;
using static Keva.Cluster.Tests.Etcd.EtcdConnection;

namespace Keva.Cluster.Tests.Etcd;

/// <summary>Tokens, rights and certificates on the port for etcd's clients.</summary>
public sealed class EtcdAccessTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Every_kind_of_call_enforces_the_key_rights_of_the_token()
    {
        await using var cluster = await StartClusterAsync(output, size: 1);
        var node = cluster.Nodes[0];
        using var outsider = new EtcdConnection(node.EtcdAddress);
        var (secret, readable, own) = (await outsider.GrantAsync(), await outsider.GrantAsync(), await outsider.GrantAsync());
        await outsider.PutAsync("secret", lease: secret);
        await outsider.PutAsync("news", lease: readable);
        using var early = await outsider.WatchAsync("secret");
        var file = Path.Combine(cluster.DirectoryPath, "admin");
        await File.WriteAllTextAsync(
            file,
            await node.DoAsync("token", "create", "root", "--allow", "admin", "--bootstrap", "--working-directory", node.DataDirectory));
        var password = await node.DoAsync("token", "create", "app", "--allow", "write:app/*", "--allow", "read:news", "--token-file", file);
        var auth = new Auth.AuthClient(outsider.Calls);
        var token = (await auth.AuthenticateAsync(new() { Name = "app", Password = password.Trim() })).Token;
        using var app = new EtcdConnection(node.EtcdAddress, ("token", token));

        Assert.Equal(StatusCode.Unauthenticated, (await RefusalOfAsync(early.NextAsync())).StatusCode);
        Assert.Equal("etcdserver: user name is empty", (await RefusalOfAsync(outsider.GetAsync("news"))).Detail);
        Assert.Equal(StatusCode.InvalidArgument, (await RefusalOfAsync(auth.AuthenticateAsync(new() { Password = "guess" }))).StatusCode);
        await app.PutAsync("app/a", lease: own);
        Assert.Single((await app.GetAsync("app/", "app0")).Kvs);
        Assert.Equal(3600, Assert.Single(await app.RenewAsync(own)));
        await app.Leases.LeaseRevokeAsync(new() { ID = own });
        var peek = new RequestOp { RequestTxn = new() { Compare = { new Compare { Key = Bytes("secret") } } } };
        Task[] forbidden =
        [
            app.GetAsync("secret"), app.GetAsync("app/", "app1"), app.GetAsync("app/", "\0"), app.GetAsync("news", "newt"),
            app.PutAsync("news"), app.DeleteAsync("news"), app.DeleteAsync("app", "app0"),
            app.Keys.TxnAsync(new() { Failure = { peek } }).ResponseAsync,
            app.Leases.LeaseRevokeAsync(new() { ID = readable }).ResponseAsync,
            app.Leases.LeaseTimeToLiveAsync(new() { ID = secret, Keys = true }).ResponseAsync,
            app.RenewAsync(secret), app.RenewAsync(readable), app.PutAsync("app/b", lease: readable),
        ];
        Assert.Equal([readable], (await app.Leases.LeaseLeasesAsync(new())).Leases.Select(lease => lease.ID));
        await Assert.AllAsync(forbidden, async call => Assert.Equal(StatusCode.PermissionDenied, (await RefusalOfAsync(call)).StatusCode));
        using var watch = await app.WatchAsync("news");
        Assert.False(watch.Created.Canceled);
        await watch.CreateAsync(new() { Key = Bytes("secret") });
        Assert.True(watch.Created.Canceled);

        await node.DoAsync("token", "revoke", "app", "--token-file", file);

        Assert.Equal(StatusCode.Unauthenticated, (await RefusalOfAsync(watch.NextAsync())).StatusCode);
        Assert.Equal(StatusCode.Unauthenticated, (await RefusalOfAsync(app.GetAsync("news"))).StatusCode);
    }

    [Fact]
    public async Task Calls_that_need_no_token_cannot_crowd_out_a_write()
    {
        const int MaxCalls = 40;
        await using var cluster = await StartClusterAsync(output, size: 1, [$"http.max-connections={MaxCalls}"]);
        using var etcd = new EtcdConnection(cluster.Nodes[0].EtcdAddress);
        var bytes = Marshallers.Create<byte[]>(message => message, message => message);
        var health = new Method<byte[], byte[]>(MethodType.ServerStreaming, "grpc.health.v1.Health", "Watch", bytes, bytes);
        var streams = new List<AsyncServerStreamingCall<byte[]>>();
        async Task OpenStreamsAsync()
        {
            while (streams.Count < MaxCalls)
            {
                streams.Add(etcd.Calls.AsyncServerStreamingCall(health, host: null, default, []));
                await streams[^1].ResponseStream.MoveNext();
            }
        }

        Assert.Equal(StatusCode.ResourceExhausted, (await RefusalOfAsync(OpenStreamsAsync())).StatusCode);

        await etcd.PutAsync("a");
        streams.ForEach(stream => stream.Dispose());
    }

    [FactIfProgram("etcdctl")]
    public async Task A_client_certificate_grants_the_rights_of_its_token_unless_it_is_forged()
    {
        await using var cluster = new ClusterUnderTest(output, size: 1);
        var node = cluster.Nodes[0];
        var environment = new Dictionary<string, string>
        {
            ["KEVA_ADDRESS"] = FormattableString.Invariant($"https://127.0.0.1:{node.UserPort}"),
            ["KEVA_CA"] = "certs/ca.pem",
            ["ETCDCTL_ENDPOINTS"] = $"https://{node.EtcdAddress = NewAddress()}",
            ["ETCDCTL_CACERT"] = "certs/ca.pem",
            ["ETCDCTL_COMMAND_TIMEOUT"] = "60s",
            ["ETCDCTL_DIAL_TIMEOUT"] = "60s",
        };
        Task<ProgramResult> RunAsync(string script) => BashCommand.RunAsync("set -e\n" + script, cluster.DirectoryPath, environment);
        await RunAsync("keva cert create certs --config-file keva.toml; cat certs/security.toml >> keva.toml");
        node.Start();
        await Eventually.BecomesTrueAsync(
            async () => (await RunAsync("curl -sf --cacert certs/ca.pem $ETCDCTL_ENDPOINTS/health")).ExitCode == 0,
            "the port is healthy",
            pause: Eventually.ProgramPollInterval);
        var manual = (await File.ReadAllTextAsync(Repository.PathOf("docs", "applications/ETCD.md"))).Split("```")
            .Single(block => block.StartsWith("sh\n", StringComparison.Ordinal) && block.Contains("openssl", StringComparison.Ordinal));

        var result = await RunAsync($$"""
            export KEVA_TOKEN=$(keva token create root --allow admin --bootstrap --working-directory '{{node.DataDirectory}}')
            { {{manual["sh".Length..]}} } >/dev/null
            etcdctl --cert kube.pem --key kube.key put /registry/a 1
            etcdctl --user "root:$KEVA_TOKEN" get /registry/a --print-value-only
            openssl req -x509 -key kube.key -subj /CN=root -out forged.pem
            for name in kube forged; do
              curl -s -o /dev/null -w '%{http_code}\n' --cacert certs/ca.pem --cert $name.pem --key kube.key \
                $ETCDCTL_ENDPOINTS/v3/kv/range -d '{"key":"YQ=="}' || true
            done
            """);

        Assert.True(result.ExitCode == 0, result.Errors);
        Assert.Equal("OK\n1\n403\n000\n", result.Output);
    }
}
