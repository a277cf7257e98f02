using System.Diagnostics;
using Keva.Cluster.Tests.Application;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Coordination;

/// <summary>
/// An application with its own Akka.NET cluster, the strategy <c>lease-majority</c>, and leases in Keva. A random seed determines the
/// partition, and whether Keva's leader dies at the same moment.
/// </summary>
public sealed class SplitBrainTests(ITestOutputHelper output)
{
    private const int Size = 5;
    private const int Splits = 2;

    private const string LeaseOfResolver = "akka-lease/app-akka-sbr";

    [Theory]
    [InlineData(1)]
    public async Task Exactly_one_side_of_a_split_brain_survives_and_the_singleton_never_runs_twice(int seed)
    {
        var random = new Random(seed);
        var began = Stopwatch.GetTimestamp();
        await using var keva = new ClusterUnderTest(output, settings: ElectionTimeouts.Quick);
        keva.StartAll();
        await using var application = await ExternalKevaApplication.StartAsync(output, Size, keva);
        await keva.WaitUntilReadyAsync();
        for (var split = 0; split < Splits; split++)
        {
            await application.StartMissingAsync();
            await Eventually.BecomesTrueAsync(
                async () => (await keva.Nodes[0].Client.GetAsync(LeaseOfResolver)).Text == "", "the lease of the last split is released");
            var drawn = application.Nodes.ToArray();
            random.Shuffle(drawn);
            var size = random.Next(1, Size);
            var (some, others) = (drawn[..size], drawn[size..]);
            output.WriteLine($"all run after {Stopwatch.GetElapsedTime(began).TotalSeconds:f0} s");
            var leader = random.Next(2) == 0 ? await keva.LeaderAsync() : null;
            await application.SplitAsync(some, others);
            await (leader?.KillAsync() ?? Task.CompletedTask);

            await Eventually.BecomesTrueAsync(
                () => !some.Any(node => node.IsRunning) || !others.Any(node => node.IsRunning), "a side has ended");
            var survivors = some.Any(node => node.IsRunning) ? some : others;
            output.WriteLine(
                $"{string.Join(", ", survivors.Select(node => node.Name))} survived the split into {some.Length} and {others.Length}, "
                + $"{leader?.Name ?? "nobody"} was killed; {Stopwatch.GetElapsedTime(began).TotalSeconds:f0} s");
            await ExternalKevaApplication.WaitForMembersAsync(survivors);
            await Eventually.BecomesTrueAsync(() => survivors.Any(SingletonRuns.IsRunningOn), "the singleton runs");
            Assert.All(survivors, node => Assert.True(node.IsRunning, $"{node.Name} has ended, too"));

            leader?.Start();
            await keva.WaitUntilReadyAsync();
        }

        SingletonRuns.AssertNeverTwice(application.Nodes);
    }
}
