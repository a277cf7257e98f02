using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text.Json;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Harness.History;
using Keva.Tests;

namespace Keva.Cluster.Tests.Growing;

/// <summary>Parts of the key tree that have a Raft group of their own.</summary>
public sealed class SpaceTests(ITestOutputHelper output)
{
    // Mostly it is a fraction of a second. The space may also need an election.
    private static readonly TimeSpan MaxPause = TimeLimit.OfSeconds(5);

    [Fact]
    [Trait(Tier.Name, Tier.Timed)]
    public async Task Every_node_serves_a_space_while_its_replicas_move_or_fail()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 6, settings: ElectionTimeouts.Quick);
        var guest = cluster.Nodes[^1];
        var created = await guest.Client.SendAsync(HttpMethod.Put, "/v1/spaces/cache/");
        Assert.True(created.IsSuccess, created.Text);
        var begin = await Eventually.ResultOfAsync(
            async () => (await cluster.Nodes[0].Client.GetAsync("cache/none")).Headers.GetValueOrDefault("Keva-Revision"),
            "a member serves the space");
        await using var clients = new RecordedClients(cluster.AllBut(guest), "cache/");
        await clients.WaitForMoreAsync(200);

        var leader = await LeaderOfSpaceAsync(cluster);
        var moment = Stopwatch.GetTimestamp();
        await leader.KillAsync();
        output.WriteLine(
            $"{leader.Name} led the space and died; "
            + $"writes stood still for {(await clients.GapAfterAsync(moment)).TotalMilliseconds:f0} ms");
        await clients.WaitForMoreAsync(200);
        leader.Start();
        await leader.WaitUntilReadyAsync();

        moment = Stopwatch.GetTimestamp();
        var members = await MembersAsync(cluster.Nodes[0]);
        if (!members.Contains(guest.Name))
        {
            var moved = await cluster.Nodes[0].OperateAsync("space", "move", "cache/", "--from", members[0], "--to", guest.Name);
            Assert.True(moved.ExitCode == 0, moved.Errors);
            Assert.Contains(guest.Name, await MembersAsync(cluster.Nodes[1]));
        }

        await LeaveAsync(guest);
        Assert.DoesNotContain(guest.Name, await MembersAsync(cluster.Nodes[2]));
        await clients.WaitForMoreAsync(200);
        var pause = clients.LongestGapSince(moment);
        output.WriteLine(
            $"while a replica moved to {guest.Name}, which then left, writes stood still for {pause.TotalMilliseconds:f0} ms at most");
        Assert.InRange(pause, TimeSpan.Zero, MaxPause);

        await Task.WhenAll(cluster.AllBut(guest).Select(node => node.KillAsync()));
        foreach (var node in cluster.AllBut(guest))
        {
            node.Start();
        }

        await Task.WhenAll(cluster.AllBut(guest).Select(node => node.WaitUntilReadyAsync()));
        await clients.WaitForMoreAsync(200);

        await clients.StopAsync();
        await clients.WaitForConvergenceAsync();
        clients.History.AssertStrictlySerializable(long.Parse(begin, CultureInfo.InvariantCulture), hasGaps: true);
        output.WriteLine(clients.History.ToString());
    }

    [Fact]
    public async Task As_soon_as_a_space_is_created_every_node_takes_writes_for_it()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 4);
        for (var space = 0; space < 12; space++)
        {
            Assert.Equal(0, (await cluster.Nodes[0].OperateAsync("space", "create", $"{space}/")).ExitCode);

            var written = await Task.WhenAll(Enumerable.Range(0, 24).Select(
                number => cluster.Nodes[number % 4].Client.SetAsync($"{space}/{number}", new byte[20_000])));

            Assert.All(written, answer => Assert.True(answer.IsSuccess, answer.Text));
        }
    }

    [Fact]
    public async Task A_node_that_joins_takes_its_share_of_the_replicas_with_their_keys()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output);
        string[] prefixes = ["a/", "b/", "c/"];
        await cluster.CreateSpacesAsync(prefixes);
        foreach (var prefix in prefixes)
        {
            Assert.True((await cluster.Nodes[0].Client.SetAsync($"{prefix}x", prefix)).IsSuccess);
        }

        var guest = cluster.Add("guest", cluster.Nodes[0]);
        guest.Start();
        await guest.WaitUntilReadyAsync();

        // Four nodes share nine replicas evenly if the guest takes two, from different nodes.
        await Eventually.BecomesTrueAsync(
            async () => (await SpacesAsync(guest)).SelectMany(MembersOf).CountBy(name => name, StringComparer.Ordinal) is var loads
                && loads.Select(load => load.Value).Order().SequenceEqual([2, 2, 2, 3])
                && loads.Any(load => load is { Key: "guest", Value: 2 }),
            "the guest has two replicas, and the other nodes two or three");
        foreach (var prefix in prefixes)
        {
            Assert.Equal(prefix, (await guest.Client.GetAsync($"{prefix}x")).Text);
        }
    }

    [Fact]
    public async Task The_replicas_of_a_space_go_to_different_zones()
    {
        await using var cluster = new ClusterUnderTest(output, size: 4);
        foreach (var (node, zone) in cluster.Nodes.Zip(["east", "east", "west", "north"]))
        {
            node.Start($"membership.zone={zone}");
        }

        await cluster.WaitUntilReadyAsync();
        var first = cluster.Nodes[0];
        Assert.Equal(0, (await first.OperateAsync("space", "create", "cache/")).ExitCode);

        await Eventually.BecomesTrueAsync(
            async () => (await MembersAsync(first)).Order(StringComparer.Ordinal).ToArray() is [_, "host3", "host4"],
            "each zone has a replica");
    }

    [Fact]
    [Trait(Tier.Name, Tier.Quick)]
    public async Task Deleting_a_space_returns_its_prefix_to_group_0()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output);
        var (one, other) = (cluster.Nodes[0], cluster.Nodes[1]);
        await one.DoAsync("space", "create", "cache/");
        var written = await one.Client.SetAsync("cache/x", "in the space");
        Assert.Equal("in the space", (await other.Client.GetAsync("cache/x")).Text);

        var refused = await one.OperateAsync("space", "delete", "cache/");
        Assert.Contains("has 1 key", Assert.Single(refused.ErrorLines), StringComparison.Ordinal);
        Assert.Equal(0, (await one.OperateAsync("space", "delete", "cache/", "--yes")).ExitCode);

        Assert.Equal(HttpStatusCode.NoContent, (await other.Client.GetAsync("cache/x")).Status);
        var again = await other.Client.SetAsync("cache/x", "outside");
        Assert.True(RevisionOf(again) > RevisionOf(written));
        Assert.Equal("outside", (await one.Client.GetAsync("cache/x")).Text);
    }

    [Fact]
    public async Task A_space_that_has_lost_most_of_its_nodes_for_good_can_be_deleted_and_created_again()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 5, settings: ElectionTimeouts.Quick);
        var created = await cluster.Nodes[0].OperateAsync("space", "create", "cache/");
        Assert.True(created.ExitCode == 0, created.Errors);
        var written = await cluster.Nodes[0].Client.SetAsync("cache/x", "old");
        var early = await cluster.Nodes[0].OperateAsync("space", "delete", "cache/", "--yes", "--force");
        Assert.Contains("still serves", Assert.Single(early.ErrorLines), StringComparison.Ordinal);

        var lost = (await MembersAsync(cluster.Nodes[0])).Take(2).Select(name => cluster[name]).ToArray();
        await Task.WhenAll(lost.Select(node => node.KillAsync()));
        var node = cluster.AllBut(lost)[0];
        await Eventually.BecomesTrueAsync(async () => (await node.Client.SetAsync("outside", "x")).IsSuccess, "the cluster goes on");
        await Eventually.BecomesTrueAsync(
            async () => (await node.OperateAsync("space", "delete", "cache/", "--yes", "--force")).ExitCode == 0,
            "the space is deleted",
            pause: Eventually.ProgramPollInterval);

        Assert.Equal(HttpStatusCode.NoContent, (await node.Client.GetAsync("cache/x")).Status);
        await Eventually.BecomesTrueAsync(
            async () => (await node.OperateAsync("space", "create", "cache/")).ExitCode == 0,
            "the others have a new space",
            pause: Eventually.ProgramPollInterval);
        Assert.True(RevisionOf(await node.Client.SetAsync("cache/x", "new")) > RevisionOf(written));

        Array.ForEach(lost, back => back.Start());
        await Task.WhenAll(lost.Select(back => back.WaitUntilReadyAsync()));
        foreach (var each in cluster.Nodes)
        {
            Assert.Equal("new", (await each.Client.GetAsync("cache/x")).Text);
        }
    }

    private static long RevisionOf(Answer answer) => long.Parse(answer.Headers["Keva-Revision"], CultureInfo.InvariantCulture);

    private static async Task<JsonElement[]> SpacesAsync(NodeUnderTest node) =>
        [.. (await node.Client.SendAsync(HttpMethod.Get, "/v1/spaces")).Json.GetProperty("spaces").EnumerateArray()];

    private static string[] MembersOf(JsonElement space) =>
        [.. space.GetProperty("members").EnumerateArray().Select(name => name.GetString()!)];

    private static async Task<string[]> MembersAsync(NodeUnderTest node) => MembersOf((await SpacesAsync(node))[0]);

    /// <summary>Has the node leave, which first waits until its replicas are elsewhere.</summary>
    private static Task<string> LeaveAsync(NodeUnderTest node) => node.DoAsync("cluster", "leave");

    private static Task<NodeUnderTest> LeaderOfSpaceAsync(ClusterUnderTest cluster) => Eventually.ResultOfAsync(
        async () =>
        {
            foreach (var node in cluster.Running)
            {
                using var spaces = JsonDocument.Parse((await node.Client.SendAsync(HttpMethod.Get, "/v1/spaces")).Text);
                if (spaces.RootElement.GetProperty("spaces")[0].TryGetProperty("leader", out var leader) && leader.GetString() is { } name)
                {
                    return cluster[name];
                }
            }

            return null;
        },
        "a member of the space knows its leader");
}
