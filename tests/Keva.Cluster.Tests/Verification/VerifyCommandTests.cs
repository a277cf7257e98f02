using System.Collections.Concurrent;
using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Keva.Cli.Commands.Verification;
using Keva.Client;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Verification;

/// <summary><c>keva verify</c> on real nodes: it reports real violations and no false ones.</summary>
public sealed class VerifyCommandTests(ITestOutputHelper output)
{
    private const int PromiseBroken = 6;
    private const int Undecided = 7;
    private const string Enough = "enough requests are answered";

    private static readonly Answer Acknowledgement = new(
        HttpStatusCode.OK, """{"revision":1}"""u8.ToArray(), new Dictionary<string, string> { ["Keva-Node"] = "host1" });

    [FactOnLinux]
    public async Task Verify_passes_when_the_leader_is_killed_and_deletes_its_keys()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        await AssertHoldsAsync(cluster, leader => leader.KillAsync(), leader => leader.Start());
    }

    [FactOnLinux]
    public async Task Verify_passes_when_the_leader_hangs()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        await AssertHoldsAsync(cluster, leader => Task.Run(leader.Pause), leader => leader.Resume());
    }

    [FactOnLinux]
    public async Task Verify_passes_when_the_leader_is_isolated()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, canBeCut: true, settings: ElectionTimeouts.Quick);
        await AssertHoldsAsync(cluster, leader => Task.Run(() => cluster.Network.Isolate(leader)), _ => cluster.Network.Heal());
    }

    [FactOnLinux]
    public async Task Verify_detects_stale_reads()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output);
        var lies = 0;
        var first = new ConcurrentDictionary<string, Answer>(StringComparer.Ordinal);
        await using var proxy = new TamperingProxy(cluster.Nodes[0], async (request, forward) =>
        {
            if (request is not { Method: "GET", IsAboutKey: true })
            {
                return await forward();
            }

            if (!first.TryGetValue(request.Path, out var old))
            {
                // Repeat only a value. The proof against a wrong "no such key" lists all earlier deletes, however many there were.
                var answer = await forward();
                return answer.Status == HttpStatusCode.OK ? first.GetOrAdd(request.Path, answer) : answer;
            }

            Interlocked.Increment(ref lies);
            return old;
        });

        var report = await ReportAsync(proxy.Url, () => lies);

        Assert.Equal("broken", report.GetProperty("verdict").GetString());
        Assert.True(report.GetProperty("keys_with_wrong_answers").GetInt64() > 0);
        Assert.Equal(0, report.GetProperty("keys_with_lost_writes").GetInt64());
        var finding = report.GetProperty("findings")[0];
        Assert.Equal("linearizability", finding.GetProperty("promise").GetString());
        Assert.Contains(
            finding.GetProperty("operations").EnumerateArray(),
            operation => operation.GetProperty("request").GetString() == "get" && operation.GetProperty("node").GetString() == "host1");
        Assert.InRange(finding.GetProperty("operations").GetArrayLength(), 2, 6);
    }

    [FactOnLinux]
    public async Task Verify_detects_a_lost_acknowledged_write()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output);
        var lies = 0;
        await using var proxy = new TamperingProxy(cluster.Nodes[0], (request, forward) =>
        {
            if (request is not { Method: "PUT", IsAboutKey: true })
            {
                return forward();
            }

            Interlocked.Increment(ref lies);
            return Task.FromResult(Acknowledgement);
        });

        // To tell a lost write from one node's wrong reads, the command needs reads on two nodes that miss a write. With several clients,
        // chance decides whether a short run has such reads, because overlapping writes explain most misses. The requests of a single
        // client never overlap, and follow a fixed seed.
        var report = await ReportAsync(proxy.Url, () => lies, "--clients", "1");

        Assert.True(report.GetProperty("keys_with_lost_writes").GetInt64() > 0);
        var lost = report.GetProperty("findings")
            .EnumerateArray()
            .First(finding => finding.GetProperty("promise").GetString() == "acknowledged_writes");
        Assert.Contains(
            lost.GetProperty("operations").EnumerateArray(),
            operation => operation.GetProperty("request").GetString() == "set" && operation.GetProperty("node").GetString() == "host1");
    }

    [FactOnLinux]
    public async Task Verify_detects_a_list_that_contradicts_the_watch()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        var lists = 0;
        await using var proxy = new TamperingProxy(cluster.Nodes[0], async (request, forward) =>
        {
            var given = await forward();
            if (request.Method != "GET" || !request.Path.StartsWith("/v1/storage/keys", StringComparison.Ordinal) || !given.IsSuccess)
            {
                return given;
            }

            Interlocked.Increment(ref lists);
            var empty = $$"""{"revision":{{given.Json.GetProperty("revision")}},"keys":[],"more":false}""";
            return given with { Body = Encoding.UTF8.GetBytes(empty) };
        });
        proxy.HidesNode = true;

        await using var run = KevaProcess.Start(["verify", "--address", proxy.Url]);
        await Eventually.BecomesTrueAsync(() => lists >= 2, "the command lists its keys");
        await WaitForOutputAsync(run, Enough);
        run.Send(UnixSignal.Interrupt);

        var end = await run.WaitForEndAsync();
        Assert.Equal(PromiseBroken, end.ExitCode);
        Assert.Matches("watches +BROKEN: ", end.Output);
    }

    [Theory]
    [InlineData("val", "\"1000000\"", "add up to")]
    [InlineData("revision", "1", "acknowledged")]
    public async Task Verify_detects_half_a_transfer_and_a_lost_transfer(string field, string wrong, string finding)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        await using var proxy = new TamperingProxy(cluster.Nodes[0], async (request, forward) =>
        {
            var given = await forward();
            if (request.Path != "/v1/storage/txn" || !given.IsSuccess)
            {
                return given;
            }

            // Only an account that has paid has a negative balance.
            var answer = JsonNode.Parse(given.Body)!;
            foreach (var result in answer["results"]!.AsArray().Where(result => (string?)result!["val"] is ['-', ..]))
            {
                result![field] = JsonNode.Parse(wrong);
            }

            return given with { Body = JsonSerializer.SerializeToUtf8Bytes(answer) };
        });
        proxy.HidesNode = true;
        await using var keva = new KevaClient(new KevaClientOptions { Addresses = proxy.Url, Timeout = Eventually.Deadline });
        using var deadline = new CancellationTokenSource(Eventually.Deadline);
        var check = new TransferCheck(keva, [new VerifiedGroup(Space: null, "k/")], TimeProvider.System);

        await check.RunAsync(TimeSpan.Zero, deadline.Token);

        Assert.Contains(finding, check.Contradiction, StringComparison.Ordinal);
        Assert.Equal(RunVerdict.Broken, new RunEvidence([]) { TransferContradiction = check.Contradiction }.Verdict);
    }

    [FactOnLinux]
    public async Task Verify_transfers_between_groups_and_keeps_no_prefix_from_being_spread()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        await cluster.CreateSpacesAsync("cache/");
        await using var keva = new KevaClient(node.Url);
        await using var run = KevaProcess.Start(["verify", "--address", node.Url, "--rate", "500", "--all-spaces"]);
        await WaitForOutputAsync(run, Enough);
        await Eventually.BecomesTrueAsync(
            async () => (await keva.ListPageAsync(new KevaRange { Prefix = "cache/" })).Keys
                .Any(key => key.Key.Contains("account", StringComparison.Ordinal) && key.Version > 2),
            "an account in the space has had two transfers");
        run.Send(UnixSignal.Interrupt);

        var end = await run.WaitForEndAsync();
        Assert.True(end.ExitCode == 0, end.Output);
        Assert.Matches("accounts +the total stayed the same", end.Output);
        Assert.Empty(await KeysAsync(node));
        Assert.Empty(JsonNode.Parse(await node.DoAsync("spread", "cache/", "--dry-run", "--format", "json"))!["kept"]!.AsArray());
    }

    [FactOnLinux]
    public async Task The_verdict_is_uncertain_without_the_final_reads()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        await using var run = KevaProcess.Start(["verify", "--address", cluster.Nodes[0].Url]);
        await WaitForOutputAsync(run, Enough);
        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        await WaitForOutputAsync(run, "does not serve");

        run.Send(UnixSignal.Interrupt);
        await WaitForOutputAsync(run, "All keys are read once more");
        run.Send(UnixSignal.Interrupt);

        var end = await run.WaitForEndAsync();
        output.WriteLine(end.Output);
        Assert.Equal(Undecided, end.ExitCode);
        Assert.Contains("NOT CERTAIN: no node answered the last reads", end.Output, StringComparison.Ordinal);
        Assert.Contains("keva kv delete --prefix keva-verify/", end.Output, StringComparison.Ordinal);
    }

    [FactOnLinux]
    public async Task A_node_that_lists_no_members_while_it_loads_its_data_does_not_spoil_the_verdict()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        var loading = new Answer(
            HttpStatusCode.OK,
            """{"cluster":"keva","node":"host1","term":0,"ready":false,"members":[]}"""u8.ToArray(),
            new Dictionary<string, string> { ["Keva-Node"] = "host1" });
        var (isLoading, lies) = (false, 0);
        await using var proxy = new TamperingProxy(cluster.Nodes[0], (request, forward) =>
        {
            if (!isLoading || request.Path != "/v1/cluster")
            {
                return forward();
            }

            Interlocked.Increment(ref lies);
            return Task.FromResult(loading);
        });
        proxy.HidesNode = true;
        await using var run = KevaProcess.Start(["verify", "--address", proxy.Url]);
        await WaitForOutputAsync(run, Enough);

        isLoading = true;
        await Eventually.BecomesTrueAsync(() => lies >= 2, "the command has read an empty list of members");
        run.Send(UnixSignal.Interrupt);

        var end = await run.WaitForEndAsync(2 * Eventually.Deadline);
        output.WriteLine(end.Output);
        Assert.Equal((0, ""), (end.ExitCode, end.Errors));
    }

    [FactOnLinux]
    public async Task A_node_that_joins_during_the_run_gets_requests_only_when_it_is_ready()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        var (isListed, isReady, questions, requests) = (false, false, 0, 0);
        await using var joiner = new TamperingProxy(cluster.Nodes[0], async (request, forward) =>
        {
            Interlocked.Increment(ref request.Path == "/v1/cluster" ? ref questions : ref requests);
            return request.Path == "/v1/cluster"
                ? Edited(await forward(), view => (view["node"], view["ready"]) = ("host2", isReady))
                : await forward();
        });
        var member = new { id = "2", name = "host2", role = "learner", status = "joining", http_address = new Uri(joiner.Url).Authority };
        await using var first = new TamperingProxy(cluster.Nodes[0], async (request, forward) => isListed && request.Path == "/v1/cluster"
            ? Edited(await forward(), view => view["members"]!.AsArray().Add(JsonSerializer.SerializeToNode(member)))
            : await forward());
        first.HidesNode = true;
        await using var run = KevaProcess.Start(["verify", "--address", first.Url]);
        await WaitForOutputAsync(run, Enough);

        isListed = true;
        await Eventually.BecomesTrueAsync(() => questions >= 2 || requests > 0, "the command has asked the new node twice");
        Assert.Equal(0, requests);

        isReady = true;
        await Eventually.BecomesTrueAsync(() => requests > 0, "the new node gets requests");

        static Answer Edited(Answer answer, Action<JsonNode> edit)
        {
            var view = JsonNode.Parse(answer.Body)!;
            edit(view);
            return answer with { Body = JsonSerializer.SerializeToUtf8Bytes(view) };
        }
    }

    /// <summary>The missing member may have lost writes, and the command could not check it.</summary>
    [Theory]
    [InlineData(false, Undecided, "NOT CERTAIN: the last reads were not answered by")]
    [InlineData(true, 0, "everything held")]
    public async Task A_missing_member_makes_the_verdict_uncertain_unless_it_is_removed(bool isRemoved, int exitCode, string verdict)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        var leader = await cluster.LeaderAsync();
        var missing = cluster.AllBut(leader).First();
        await using var run = KevaProcess.Start(["verify", "--address", leader.Url]);
        await WaitForOutputAsync(run, Enough);
        await missing.KillAsync();

        // On a busy machine, the missing node may have become the leader meanwhile.
        await WaitForOutputAsync(run, $"{missing.Name} does not serve", $"{missing.Name}, the leader, does not serve");
        run.Send(UnixSignal.Interrupt);
        await WaitForOutputAsync(run, "All keys are read once more");
        if (isRemoved)
        {
            Assert.Equal(0, (await leader.OperateAsync("cluster", "down", missing.Name, "--yes")).ExitCode);
        }

        var end = await run.WaitForEndAsync(2 * Eventually.Deadline);
        output.WriteLine(end.Output);
        Assert.Equal(exitCode, end.ExitCode);
        Assert.Contains(isRemoved ? verdict : $"{verdict} {missing.Name}", end.Output, StringComparison.Ordinal);
    }

    [FactOnLinux]
    public async Task Verify_needs_rights_only_for_its_own_keys()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        using var files = new TemporaryDirectory();
        var node = cluster.Nodes[0];
        Assert.True((await node.Client.SendAsync(HttpMethod.Put, "/v1/spaces/cache/")).IsSuccess);
        var (admin, own) = (files.Sub("admin"), files.Sub("own"));
        await CreateAsync("admin", "--allow", "admin", "--bootstrap", "--working-directory", node.DataDirectory, "--output", admin);
        await CreateAsync("verify", "--allow", "write:keva-verify/*", "--token-file", admin, "--output", own);

        var refused = await node.OperateAsync("verify", "--duration", "1s");
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("pass a valid token with --token-file or KEVA_TOKEN", refused.Errors, StringComparison.Ordinal);

        var end = await RunUntilEnoughAsync(node, "--token-file", own);
        Assert.Equal((0, ""), (end.ExitCode, end.Errors));

        // The token has no right in the space.
        end = await RunUntilEnoughAsync(node, "--token-file", own, "--all-spaces");
        Assert.Equal((Undecided, ""), (end.ExitCode, end.Errors));
        Assert.Contains("not checked: spaces (the node hides some", end.Output, StringComparison.Ordinal);

        await CreateAsync(
            "both", "--allow", "write:keva-verify/*", "--allow", "write:cache/keva-verify/*",
            "--token-file", admin, "--output", files.Sub("both"));
        end = await RunUntilEnoughAsync(node, "--token-file", files.Sub("both"), "--all-spaces");
        Assert.Equal((0, ""), (end.ExitCode, end.Errors));
        Assert.DoesNotContain("not checked", end.Output, StringComparison.Ordinal);

        async Task CreateAsync(params string[] options) =>
            Assert.Equal(0, (await node.OperateAsync(["token", "create", .. options])).ExitCode);
    }

    [FactOnLinux]
    public async Task Verify_checks_only_the_chosen_spaces_and_leaves_their_keys_in_place()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        foreach (var space in new[] { "app/", "cache/" })
        {
            Assert.True((await node.Client.SendAsync(HttpMethod.Put, $"/v1/spaces/{space}")).IsSuccess);
            await Eventually.BecomesTrueAsync(async () => (await node.Client.SetAsync(space + "a", "1")).IsSuccess, $"{space} serves");
        }

        await using var keva = new KevaClient(node.Url);
        var before = (await keva.GetAsync("cache/a"))!.Revision;
        var end = await RunUntilEnoughAsync(node, "--space", "cache/");

        Assert.Equal((0, ""), (end.ExitCode, end.Errors));
        Assert.Contains("not checked: app/", end.Output, StringComparison.Ordinal);
        await keva.SetAsync("app/a", "2");
        Assert.Equal("app/a", (await keva.WatchAsync("app/", before).FirstAsync()).Key);
        Assert.StartsWith("cache/keva-verify/", (await keva.WatchAsync("cache/", before).FirstAsync()).Key, StringComparison.Ordinal);
        Assert.Equal(["app/a", "cache/a"], await KeysAsync(node));
        Assert.Equal(4, (await node.OperateAsync("verify", "--space", "other/")).ExitCode);

        // A node that acknowledges writes to the space, and drops them.
        var lies = 0;
        await using var proxy = new TamperingProxy(node, (request, forward) =>
        {
            // Nobody reads the keys that check the order of writes, so their loss would prove nothing.
            if (request.Method != "PUT" || !request.Path.StartsWith("/v1/storage/key/cache", StringComparison.Ordinal)
                || request.Path.Contains("order-", StringComparison.Ordinal))
            {
                return forward();
            }

            Interlocked.Increment(ref lies);
            return Task.FromResult(Acknowledgement);
        });
        var report = await ReportAsync(proxy.Url, () => lies, "--clients", "1", "--all-spaces");
        Assert.All(
            report.GetProperty("findings").EnumerateArray(),
            finding => Assert.StartsWith("cache/keva-verify/", finding.GetProperty("key").GetString(), StringComparison.Ordinal));
        Assert.Equal(["app/", "cache/"], report.GetProperty("spaces").EnumerateArray().Select(each => $"{each.GetProperty("prefix")}"));
    }

    [Theory]
    [InlineData("--duration is a time such as 10m, not '10'", "--duration", "10")]
    [InlineData("--duration is a time such as 10m, not '0s'", "--duration", "0s")]
    [InlineData("--rate is a number from 1 to 10000, not '0'", "--rate", "0")]
    [InlineData("--clients is a number from 1 to 1000, not 'many'", "--clients", "many")]
    public async Task Verify_refuses_invalid_load_options(string problem, params string[] options)
    {
        var result = await KevaProcess.RunAsync(["verify", .. options]);

        Assert.Equal(2, result.ExitCode);
        Assert.Contains(problem, Assert.Single(result.ErrorLines), StringComparison.Ordinal);
    }

    private async Task AssertHoldsAsync(ClusterUnderTest cluster, Func<NodeUnderTest, Task> fail, Action<NodeUnderTest> repair)
    {
        await using var run = KevaProcess.Start(["verify", "--address", cluster.Nodes[0].Url, "--rate", "500"]);
        await WaitForOutputAsync(run, Enough);
        await cluster.Nodes[0].Client.SetAsync("other", "1");
        var leader = await cluster.LeaderAsync();

        await fail(leader);
        await WaitForOutputAsync(run, $"{leader.Name}, the leader, does not serve");
        repair(leader);
        await WaitForOutputAsync(run, $"{leader.Name} serves again");
        run.Send(UnixSignal.Interrupt);

        var end = await run.WaitForEndAsync();
        output.WriteLine(end.Output);
        Assert.Equal((0, ""), (end.ExitCode, end.Errors));
        Assert.Contains("everything held", end.Output, StringComparison.Ordinal);
        Assert.Equal(["other"], await KeysAsync(cluster.Nodes[0]));
    }

    private async Task<ProgramResult> RunUntilEnoughAsync(NodeUnderTest node, params string[] options)
    {
        await using var run = KevaProcess.Start(["verify", "--address", node.Url, "--rate", "500", .. options]);
        await WaitForOutputAsync(run, Enough);
        run.Send(UnixSignal.Interrupt);
        var end = await run.WaitForEndAsync(2 * Eventually.Deadline);
        output.WriteLine(end.Output);
        return end;
    }

    private static Task WaitForOutputAsync(KevaProcess run, params string[] anyOf) => Eventually.BecomesTrueAsync(
        () =>
            anyOf.Any(text => run.Output.Contains(text, StringComparison.Ordinal))
            || (run.HasExited ? throw new InvalidOperationException($"it has ended: {run.Output}{run.Errors}") : false),
        $"the command says '{anyOf[0]}'",
        2 * Eventually.Deadline);

    private static async Task<string[]> KeysAsync(NodeUnderTest node) =>
        [.. (await node.Client.SendAsync(HttpMethod.Get, "/v1/storage/keys")).Json
            .GetProperty("keys")
            .EnumerateArray()
            .Select(key => key.GetProperty("key").GetString()!)];

    /// <summary>
    /// Runs the command until it got many wrong answers. A single one may go unnoticed, because nobody reads the key before the next write.
    /// </summary>
    private async Task<JsonElement> ReportAsync(string address, Func<int> lies, params string[] options)
    {
        await using var run = KevaProcess.Start(["verify", "--address", address, "--rate", "500", "--format", "json", .. options]);
        await Eventually.BecomesTrueAsync(() => lies() >= 40, "the clients got 40 wrong answers", 2 * Eventually.Deadline);
        run.Send(UnixSignal.Interrupt);
        var end = await run.WaitForEndAsync();
        output.WriteLine(end.Output);
        Assert.Equal((PromiseBroken, ""), (end.ExitCode, end.Errors));
        using var document = JsonDocument.Parse(end.Output);
        return document.RootElement.Clone();
    }
}
