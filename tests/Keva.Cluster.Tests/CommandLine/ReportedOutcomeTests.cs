using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Verification;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary>Commands and warnings report what has really happened.</summary>
public sealed class ReportedOutcomeTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData("kv incr n", true)]
    [InlineData("kv set k v --create", true)]
    [InlineData("cluster down host3", true)]
    [InlineData("kv get k", false)]
    public async Task Only_mutating_commands_report_a_lost_response_as_an_unknown_outcome(string command, bool isChange)
    {
        using var server = new TcpListener(IPAddress.Loopback, port: 0);
        server.Start();
        var run = KevaProcess.RunAsync([.. command.Split(' '), "--address", $"http://{server.LocalEndpoint}"]);
        for (var next = server.AcceptSocketAsync(); await Task.WhenAny(run, next) == next; next = server.AcceptSocketAsync())
        {
            using var connection = await next;
            await connection.ReceiveAsync(new byte[4096]);
        }

        Assert.Equal(isChange, (await run).Errors.Contains("may or may not have happened", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_upgrade_that_does_not_reach_the_latest_command_version_fails()
    {
        await using var older = new StubHttpServer("""{"command_version":15}""", headers: "Keva-Node: host1\r\n");

        var upgrade = await KevaProcess.RunAsync("cluster", "upgrade", "--address", older.Url);

        Assert.Equal((1, "the command version is 15"), (upgrade.ExitCode, upgrade.Output.Trim()));
    }

    [Fact]
    public async Task A_dry_run_estimates_the_bytes_to_move_and_a_restore_suggests_the_spread_rules_of_the_backup()
    {
        const int Half = 1_500;
        const int Large = 4_000;
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var (node, file, backup) =
            (cluster.Nodes[0], Path.Combine(cluster.DirectoryPath, "keys.jsonl"), Path.Combine(cluster.DirectoryPath, "b.backup"));
        await File.WriteAllLinesAsync(file, Enumerable.Range(0, 2 * Half).Select(number =>
            JsonSerializer.Serialize(new { key = $"k/{number:d5}/a", val = new string('x', number < Half ? 20 : Large) })));
        await node.DoAsync("import", file);
        await node.DoAsync("spread", "k/", "--together", "/", "--keep", "k/admin/", "--parts", "1", "--force", "--yes");

        var plan = await node.Client.SendAsync(HttpMethod.Delete, "/v1/spread?dry-run=true");
        await node.DoAsync("backup", backup);
        var restored =
            await KevaProcess.RunAsync("restore", backup, "--working-directory", Path.Combine(cluster.DirectoryPath, "restored"));

        Assert.InRange(plan.Json.GetProperty("bytes_to_move").GetInt64(), 0.8 * Half * Large, 1.3 * Half * Large);
        Assert.Contains("keva spread k/ --together / --keep k/admin/", restored.Output + restored.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_spread_command_fails_if_unspread_cancels_its_move()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        await node.Client.SetAsync("k", "v");
        var (begun, cancelled, puts) = (new TaskCompletionSource(), new TaskCompletionSource(), 0);

        // The first PUT asks for the plan, and the second one begins the move. The command then learns nothing until the cancellation.
        await using var proxy = new TamperingProxy(node, async (request, forward) =>
        {
            await (begun.Task.IsCompleted ? cancelled.Task : Task.CompletedTask);
            var answer = await forward();
            if (request.Method == "PUT" && ++puts == 2)
            {
                begun.SetResult();
            }

            return answer;
        });
        proxy.HidesNode = true;
        var spreading = KevaProcess.RunAsync("spread", "--force", "--yes", "--address", proxy.Url);
        await begun.Task.WaitAsync(Eventually.Deadline);

        await node.DoAsync("unspread", "--yes");
        cancelled.SetResult();

        var result = await spreading;
        Assert.True(result.ExitCode == 1 && result.Errors.Contains("called this move off", StringComparison.Ordinal), result.Output);
    }

    [Fact]
    public async Task Verify_names_a_node_that_never_becomes_ready_and_counts_no_error_for_it()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, canBeCut: true);
        var (leader, cut) = (cluster.Nodes[0], cluster.Nodes[2]);
        await cluster.MakeLeaderAsync(leader);
        cluster.Network.Isolate(cut);
        await cut.WaitUntilNotReadyAsync("leader");

        var report = await leader.OperateAsync("verify", "--duration", "1s", "--format", "json");

        Assert.Contains($"{cut.Name} was not verified: it has never become ready", report.Output, StringComparison.Ordinal);
        using var json = JsonDocument.Parse(report.Output);
        Assert.DoesNotContain(cut.Name, json.RootElement.GetProperty("failures").GetRawText(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_warns_if_its_seed_belongs_to_another_cluster_of_the_same_name()
    {
        await using var one = await ClusterUnderTest.StartAsync(output, size: 1);
        await using var other = await ClusterUnderTest.StartAsync(output, size: 2);
        var node = one.Nodes[0];
        await node.StopAsync();

        node.Seeds = [other.Nodes[0].PeerAddress];
        node.Start();

        await node.WaitForLogAsync("Another cluster of the same name runs at");
    }

    [Fact]
    public async Task Status_does_not_blame_the_network_if_two_nodes_have_lost_their_directories()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        var (stays, wiped) = (cluster.Nodes[0], cluster.Nodes[1..]);
        await Task.WhenAll(wiped.Select(node => node.KillAsync()));
        await stays.WaitUntilNotReadyAsync("leader");
        Array.ForEach(wiped, node => node.Wipe());
        Array.ForEach(wiped, node => node.Start());
        await Task.WhenAll(wiped.Select(node => node.WaitUntilNotReadyAsync("until the leader adds it")));

        var status = (await stays.OperateAsync("cluster", "status")).Output;

        output.WriteLine(status);
        Assert.Contains("has lost its directory", status, StringComparison.Ordinal);
        Assert.Contains("keva cluster repair", status, StringComparison.Ordinal);
        Assert.Contains("look for the lost directories of host2 and host3", status, StringComparison.Ordinal);
        Assert.DoesNotContain("start host2", status, StringComparison.Ordinal);
        Assert.DoesNotContain("cannot agree on a leader", status, StringComparison.Ordinal);
    }
}
