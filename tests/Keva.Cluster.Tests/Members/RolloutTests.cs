using System.Collections.Concurrent;
using System.Diagnostics;
using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Members;

/// <summary>Nodes are replaced under new names, without an operator. The clients were given only the first three addresses.</summary>
public sealed class RolloutTests(ITestOutputHelper output)
{
    private const int Size = 3;

    [Fact]
    public Task No_call_fails_while_all_nodes_are_replaced() => ReplaceWithDefaultSettingsAsync(replacements: 4);

    [Fact]
    [Trait(Tier.Name, Tier.Search)]
    public Task No_call_fails_in_twelve_replacements() => ReplaceWithDefaultSettingsAsync(replacements: 12);

    [Fact]
    [Trait(Tier.Name, Tier.Search)]
    public async Task A_hundred_replacements_on_spread_keys_lose_no_write_and_leave_no_dead_member()
    {
        string[] settings = [.. ElectionTimeouts.Quick, "membership.leave-on-stop=true", "membership.dead-server-cleanup=5s"];
        await using var cluster = new ClusterUnderTest(output, size: 0, settings);
        await FoundByJoiningAsync(cluster);
        await cluster.Nodes[0].SpreadAsync(parts: 4);
        await cluster.Nodes[0].WaitForEndOfMoveAsync();
        await using var writer = new Writer("writer", cluster.Nodes);
        var rollout = new Rollout(cluster);

        for (var step = 1; step <= 100; step++)
        {
            var began = Stopwatch.GetTimestamp();
            var old = await rollout.StartSuccessorAsync();
            if (step % 3 == 0)
            {
                await WaitUntilMayStopAsync(old, witness: rollout.Current[^1]);
                await old.KillAsync();
            }
            else
            {
                Assert.Equal(0, (await old.StopAsync()).ExitCode);
            }

            await writer.WriteMoreAsync();
            output.WriteLine($"{step}: {old.Name} was replaced in {Stopwatch.GetElapsedTime(began).TotalSeconds:F1} s");
        }

        await rollout.Current.WaitForMembersAsync(rollout.Current, voters: Size);
        await rollout.Current[0].WaitForWholeSpacesAsync();
        await writer.AssertNothingIsLostAsync();
    }

    /// <summary>A node leaves only if it was started with <c>--join</c>.</summary>
    private static async Task FoundByJoiningAsync(ClusterUnderTest cluster)
    {
        var founders = Enumerable.Range(1, Size).Select(number => cluster.Add($"host{number}")).ToArray();
        foreach (var founder in founders)
        {
            founder.Seeds = [.. founders.Select(seed => seed.PeerAddress)];
            founder.Start($"membership.bootstrap-expect={Size}");
        }

        await cluster.WaitUntilReadyAsync();
    }

    private static Task WaitUntilMayStopAsync(NodeUnderTest node, NodeUnderTest witness) => Eventually.BecomesTrueAsync(
        async () => (await witness.StatusAdviceAsync()).Told.MayStop.Contains(node.Name),
        $"the status says that {node.Name} may stop",
        SpaceSteps.MaxWait,
        Eventually.ProgramPollInterval);

    private static KevaClient ClientOf(IEnumerable<NodeUnderTest> nodes) =>
        new(new KevaClientOptions { Addresses = string.Join(',', nodes.Select(node => node.Url)) });

    private async Task ReplaceWithDefaultSettingsAsync(int replacements)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, Size, ElectionTimeouts.Quick);
        await using var early = new Writer("stops-first", cluster.Nodes);
        await using var late = new Writer("stops-last", Enumerable.Reverse(cluster.Nodes));
        await using var idle = ClientOf(cluster.Nodes);
        await idle.SetAsync("idle", "before");
        var rollout = new Rollout(cluster);

        var began = Stopwatch.GetTimestamp();
        await rollout.ReplaceAsync(replacements);
        output.WriteLine($"{replacements} replacements took {Stopwatch.GetElapsedTime(began).TotalSeconds:F1} s");

        await idle.SetAsync("idle", "after");
        foreach (var node in rollout.Current)
        {
            await rollout.WaitUntilAnyNodeMayStopAsync();
            await node.KillAsync();
            await early.WriteMoreAsync();
            await late.WriteMoreAsync();
            node.Start();
            await node.WaitUntilReadyAsync();
        }

        await early.AssertNothingIsLostAsync();
        await late.AssertNothingIsLostAsync();
        output.WriteLine($"{early}\n{late}");
    }

    /// <summary>Writes new keys through a real client, and never repeats a call.</summary>
    private sealed class Writer : IAsyncDisposable
    {
        private readonly string name;
        private readonly KevaClient keva;
        private readonly ApplicationLoad load;
        private readonly ConcurrentQueue<(string Key, TimeSpan Took)> acknowledged = new();

        public Writer(string name, IEnumerable<NodeUnderTest> given)
        {
            this.name = name;
            keva = ClientOf(given);
            load = new ApplicationLoad(name, WriteAsync);
        }

        public async Task WriteMoreAsync()
        {
            await load.WaitForMoreAsync(10);
            Assert.True(load.Errors.Count == 0, string.Join('\n', load.Errors));
        }

        public async Task AssertNothingIsLostAsync()
        {
            await WriteMoreAsync();
            var written = acknowledged.Select(write => write.Key).ToArray();
            var stored = await keva.ListAsync($"{name}/").Select(entry => entry.Key).ToArrayAsync();
            Assert.Empty(written.Except(stored, StringComparer.Ordinal));
        }

        public override string ToString() =>
            $"{name}: {acknowledged.Count} writes, the slowest took {acknowledged.Max(write => write.Took).TotalSeconds:F2} s";

        public async ValueTask DisposeAsync()
        {
            await load.DisposeAsync();
            await keva.DisposeAsync();
        }

        private async Task WriteAsync(CancellationToken cancellation)
        {
            var key = $"{name}/{acknowledged.Count}";
            var began = Stopwatch.GetTimestamp();
            await keva.SetAsync(key, "written", cancellationToken: cancellation);
            acknowledged.Enqueue((key, Stopwatch.GetElapsedTime(began)));
        }
    }
}
