using System.Net;
using Keva.Benchmarks.Hosts;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Released;

namespace Keva.Cluster.Tests.Security;

/// <summary>
/// Shows who can use a cluster from another machine. These tests need their own processes, on hosts whose addresses are not loopback.
/// </summary>
public sealed class AdmissionTests(ITestOutputHelper output) : IAsyncDisposable
{
    private const string GossipKey = "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=";

    private static readonly string[] SmallFiles = ["--set", "journal.wal-bytes=4MiB", "--set", "journal.reserve-bytes=1MiB"];

    private readonly TemporaryDirectory directory = new();
    private readonly HostNetwork network = new(HostNetwork.RemotePrefix);
    private readonly List<KevaProcess> processes = [];

    public async ValueTask DisposeAsync()
    {
        foreach (var process in processes)
        {
            output.WriteLine(process.Errors + process.Output);
            await process.DisposeAsync();
        }

        network.Dispose();
        directory.Dispose();
    }

    [FactOnHosts]
    public async Task A_seed_list_admits_its_own_machines_and_a_further_machine_only_once_it_is_allowed()
    {
        TestHost[] listed = [network.Add(), network.Add(), network.Add()];
        var fourth = network.Add();
        string[] line = ["--join", string.Join(',', listed.Select(host => host.Address)), "--expect", "3", "--new-cluster"];
        var nodes = Array.ConvertAll(listed, host => Start(host, [.. line, "--etcd-address", $"{host.Address}:2379"]));
        foreach (var host in listed)
        {
            await SucceedsAsync(host, "kv", "set", "secret", "value");
        }

        await AssertClientIsRefusedAsync(fourth, listed[0]);
        var stranger = Start(fourth, "--join", listed[0].Address);
        await PrintsAsync(fourth, $"--allow {fourth.Address}", "kv", "get", "secret");
        await PrintsAsync(listed[0], $"has refused {fourth.Address}", "cluster", "status");
        Assert.DoesNotContain(fourth.Address, await SucceedsAsync(listed[0], "members"), StringComparison.Ordinal);

        // The fourth node keeps running. It has no allow list, and its seed list names only one of the members.
        for (var index = 0; index < nodes.Length; index++)
        {
            await nodes[index].KillAsync();
            Start(listed[index], [.. line, "--allow", fourth.Address]);
        }

        await PrintsAsync(fourth, "4 of 4 voters serve", "cluster", "status");
        Assert.Equal("value", await SucceedsAsync(fourth, "kv", "get", "secret"));

        await stranger.KillAsync();
        var moved = network.Add();
        Start(moved, data: fourth, "--join", listed[0].Address, "--node-identity", fourth.Address);
        await SucceedsAsync(moved, "kv", "set", "moved", "yes");
        Assert.Equal("yes", await SucceedsAsync(moved, "kv", "get", "moved", "--address", $"http://{listed[1].Address}:3800"));
    }

    [FactOnHosts]
    public async Task Listed_machines_form_a_cluster_although_their_routes_prefer_other_addresses()
    {
        TestHost[] listed = [network.Add(), network.Add()];
        foreach (var host in listed)
        {
            var other = FormattableString.Invariant($"{HostNetwork.RemotePrefix}.{100 + host.Number}");
            await ShellAsync(host, $"ip address add {other}/32 dev wire");
            await ShellAsync(host, $"ip route change {HostNetwork.RemotePrefix}.0/24 dev wire src {other}");
            Start(host, "--join", string.Join(',', listed.Select(seed => seed.Address)), "--expect", "2", "--new-cluster");
        }

        await SucceedsAsync(listed[0], "kv", "set", "key", "value");

        Assert.Equal("value", await SucceedsAsync(listed[1], "kv", "get", "key"));
    }

    [FactOnHosts]
    public async Task A_cluster_forms_once_a_seed_that_has_refused_a_founder_admits_it()
    {
        TestHost[] hosts = [network.Add(), network.Add(), network.Add()];
        string[] Line(params TestHost[] seeds) =>
            ["--join", string.Join(',', seeds.Select(host => host.Address)), "--expect", "3", "--new-cluster"];
        Start(hosts[1], Line(hosts[1], hosts[2]));
        Start(hosts[2], Line(hosts));
        await PrintsAsync(hosts[2], hosts[1].Address, "members");
        Start(hosts[0], Line(hosts));
        await PrintsAsync(hosts[0], hosts[1].Address, "members");
        await PrintsAsync(hosts[0], $"does not admit {hosts[0].Address}", "kv", "get", "key");

        await SucceedsAsync(hosts[1], "cluster", "join", $"{hosts[0].Address}:3700");

        await SucceedsAsync(hosts[0], "kv", "set", "key", "value");
    }

    [FactOnHosts]
    public async Task A_node_leaves_loopback_to_a_listed_node_that_starts_later()
    {
        var host = network.Add();
        string[] line = ["--join", $"{host.Address}:3700,127.0.0.1:3700", "--expect", "2", "--new-cluster"];
        var first = Start(host, [.. line, .. AddressesOf(host)]);
        await Eventually.BecomesTrueAsync(() => first.Errors.Contains("Serving keys", StringComparison.Ordinal), "the first node listens");

        Start(host, data: network.Client, [.. line, "--keva-address", "127.0.0.1:3700", "--user-address", "127.0.0.1:3800"]);

        await Eventually.BecomesTrueAsync(
            () => processes[1].Errors.Contains("Serving keys on 127.0.0.1:3800", StringComparison.Ordinal), "the second node listens");
    }

    [FactOnHosts]
    public async Task A_gossip_key_admits_nodes_and_tokens_admit_clients()
    {
        var (first, second) = (network.Add(), network.Add());
        string[] key = ["--set", $"gossip.encrypt-key={GossipKey}"];
        Start(first, [.. key, .. AddressesOf(first), "--new-cluster"]);
        await SucceedsAsync(first, "kv", "set", "secret", "value");
        Assert.Equal(HttpStatusCode.Forbidden, await GetAsync(network.Client, first, "/v1/storage/key/secret"));

        Start(second, [.. key, "--join", first.Address]);
        Assert.Equal("value", await SucceedsAsync(second, "kv", "get", "secret"));

        var file = directory.Sub("token");
        await SucceedsAsync(
            first, "token", "create", "admin", "--allow", "admin", "--bootstrap", "--working-directory", DataOf(first), "--output", file);
        string[] read = ["kv", "get", "secret", "--address", $"http://{first.Address}:3800", "--token-file", file];
        Assert.Equal("value", await SucceedsAsync(network.Client, read));
        Assert.Equal(HttpStatusCode.Unauthorized, await GetAsync(network.Client, first, "/v1/storage/key/secret", "any.example"));
    }

    [FactOnHosts]
    public async Task An_allowed_Serf_agent_joins_but_a_node_that_only_the_agent_knows_stays_outside()
    {
        var (first, agent, stranger) = (network.Add(), network.Add(), network.Add());
        Start(first, [.. AddressesOf(first), "--allow", agent.Address, "--new-cluster"]);
        await SucceedsAsync(first, "kv", "set", "secret", "value");
        string[] join = ["agent", $"-bind={agent.Address}:3700", "-node=agent", $"-join={first.Address}:3700"];
        processes.Add(KevaProcess.Start(join, program: "serf", host: agent));
        await PrintsAsync(first, agent.Address, "members");

        Start(stranger, "--join", agent.Address);

        await PrintsAsync(first, stranger.Address, "members");
        await Eventually.BecomesTrueAsync(
            () => processes[0].Errors.Contains($"is not trusted: 'first' does not admit {stranger.Address}", StringComparison.Ordinal),
            "the leader refuses the node that it has dialled");
        Assert.DoesNotContain("Connected to", processes[0].Errors, StringComparison.Ordinal);
        Assert.Contains("1 of 1 voter", await SucceedsAsync(first, "cluster", "status"), StringComparison.Ordinal);
        Assert.NotEqual(0, (await RunAsync(stranger, "kv", "get", "secret")).ExitCode);
    }

    [FactOnHosts]
    public async Task A_founder_that_has_lost_its_directory_and_its_allow_list_waits_and_names_the_refused_member()
    {
        var (first, second) = (network.Add(), network.Add());
        var founder = Start(first, [.. AddressesOf(first), "--allow", second.Address, "--new-cluster"]);
        Start(second, "--join", first.Address);
        await SucceedsAsync(second, "kv", "set", "secret", "value");

        await founder.KillAsync();
        Directory.Delete(DataOf(first), recursive: true);
        Start(first, AddressesOf(first));

        await PrintsAsync(first, $"admit {second.Address} with --allow", "kv", "get", "secret");
    }

    [FactOnHosts]
    public async Task An_open_node_of_the_last_release_upgrades_only_with_a_choice_and_can_go_back()
    {
        var host = network.Add();
        var old = await Releases.ProgramOfAsync(Releases.Neighbour);
        string[] options = ["--working-directory", DataOf(host), .. AddressesOf(host), .. SmallFiles];
        string[] address = ["--address", $"http://{host.Address}:3800"];
        processes.Add(KevaProcess.Start(["start", .. options], program: old, host: host));
        await SucceedsAsync(network.Client, ["kv", "set", "before", "1", .. address]);

        // This is what 'keva restart' asks the new program while the old one still serves.
        var shown = await RunAsync(host, ["config", "show", .. options]);
        await processes[^1].KillAsync();
        var started = await RunAsync(host, ["start", .. options]);

        Assert.All([shown, started], refused => Assert.Equal(2, refused.ExitCode));
        Assert.All([shown, started], refused => Assert.Contains("--allow", refused.Errors, StringComparison.Ordinal));
        var upgraded = Start(host, [.. AddressesOf(host), "--allow", $"{HostNetwork.RemotePrefix}.0/24"]);
        await SucceedsAsync(network.Client, ["kv", "set", "after", "2", .. address]);

        await upgraded.KillAsync();
        processes.Add(KevaProcess.Start(["start", .. options], program: old, host: host));
        Assert.Equal("2", await SucceedsAsync(network.Client, ["kv", "get", "after", .. address]));
    }

    private static string[] AddressesOf(TestHost host) =>
        ["--node-identity", "first", "--keva-address", $"{host.Address}:3700", "--user-address", $"{host.Address}:3800"];

    private static async Task ShellAsync(TestHost host, string script) =>
        Assert.Equal("", (await KevaProcess.RunAsync(["-ec", script], program: "sh", host: host)).Errors);

    private static async Task<HttpStatusCode> GetAsync(TestHost from, TestHost node, string path, string? host = null)
    {
        using var client = new ClientSide(from).CreateClient(Eventually.Deadline);
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{node.Address}:3800{path}");
        request.Headers.Host = host;
        request.Headers.Add("X-Forwarded-For", "127.0.0.1");
        using var response = await client.SendAsync(request);
        return response.StatusCode;
    }

    private async Task AssertClientIsRefusedAsync(TestHost stranger, TestHost node)
    {
        var written = await RunAsync(stranger, "kv", "set", "secret", "changed", "--address", $"http://{node.Address}:3800");
        var etcd = await KevaProcess.RunAsync(["--endpoints", $"{node.Address}:2379", "get", "secret"], program: "etcdctl", host: stranger);

        Assert.All([written, etcd], refused => Assert.NotEqual(0, refused.ExitCode));
        Assert.All([written, etcd], refused => Assert.Contains($"--allow {stranger.Address}", refused.Errors, StringComparison.Ordinal));
        foreach (var path in (string[])["/", "/v1/storage/key/secret", "/v1/backup", "/v1/cluster", "/metrics", "/openapi.json"])
        {
            Assert.Equal(HttpStatusCode.Forbidden, await GetAsync(stranger, node, path));
        }

        Assert.Equal(HttpStatusCode.OK, await GetAsync(stranger, node, "/health/ready", "balancer.example"));
        Assert.Equal(HttpStatusCode.OK, await GetAsync(node, node, "/v1/storage/key/secret"));
        Assert.Equal(HttpStatusCode.Forbidden, await GetAsync(node, node, "/v1/storage/key/secret", "evil.example"));
    }

    private string DataOf(TestHost host) => directory.Sub(host.Address);

    private KevaProcess Start(TestHost host, params string[] options) => Start(host, data: host, options);

    private KevaProcess Start(TestHost host, TestHost data, params string[] options)
    {
        processes.Add(KevaProcess.Start(["start", "--working-directory", DataOf(data), .. options, .. SmallFiles], host: host));
        return processes[^1];
    }

    private Task<ProgramResult> RunAsync(TestHost host, params string[] command) => KevaProcess.RunAsync(
        command, environment: new Dictionary<string, string> { ["XDG_CONFIG_HOME"] = directory.Sub("config") }, host: host);

    private Task<string> SucceedsAsync(TestHost host, params string[] command) => Eventually.ResultOfAsync(
        async () => await RunAsync(host, command) is { ExitCode: 0 } result ? result.Output : null,
        $"'keva {string.Join(' ', command)}' succeeds on {host.Address}",
        pause: Eventually.ProgramPollInterval);

    private Task PrintsAsync(TestHost host, string text, params string[] command) => Eventually.BecomesTrueAsync(
        async () => await RunAsync(host, command) is var result && (result.Output + result.Errors).Contains(text, StringComparison.Ordinal),
        $"'keva {string.Join(' ', command)}' on {host.Address} prints '{text}'",
        pause: Eventually.ProgramPollInterval);
}
