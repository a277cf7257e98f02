using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Keva.Benchmarks.Servers;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Repairs;

/// <summary>Six nodes with spread keys lose three directories under load.</summary>
public sealed class LostDirectoryTests(ITestOutputHelper output)
{
    private const int Nodes = 6;

    private static readonly string[] Keys = [.. Enumerable.Range(0, 60).Select(number => $"key-{number}")];

    // How many increments of each key were acknowledged.
    private readonly ConcurrentDictionary<string, int> acknowledged = new(StringComparer.Ordinal);

    public static IEnumerable<object[]> FurtherSeeds => Enumerable.Range(2, 9).Select(seed => new object[] { seed });

    [Fact]
    public Task A_repair_loses_no_write_from_before_the_backup_or_from_a_part_that_kept_its_majority() => LoseAndRepairAsync(seed: 1);

    [Theory]
    [Trait(Tier.Name, Tier.Search)]
    [MemberData(nameof(FurtherSeeds))]
    public Task After_a_repair_of_random_lost_directories_no_key_is_older_than_the_backup(int seed) => LoseAndRepairAsync(seed);

    private async Task LoseAndRepairAsync(int seed)
    {
        var random = new Random(seed);
        await using var cluster = await ClusterUnderTest.StartAsync(output, Nodes, settings: ElectionTimeouts.Quick);
        var (nodes, backup) = (cluster.Nodes.OrderBy(_ => random.Next()).ToArray(), Path.Combine(cluster.DirectoryPath, "before.backup"));
        var (lost, survivors) = (nodes[..3], nodes[3..]);
        await nodes[0].SpreadAsync(parts: Nodes);
        await nodes[0].WaitForEndOfMoveAsync();
        await nodes[0].WaitForWholeSpacesAsync();

        using var stop = new CancellationTokenSource();
        var writers = Task.WhenAll(Keys.Chunk(Keys.Length / Nodes).Select((keys, index) => WriteAsync(nodes[index], keys, stop.Token)));
        var inBackup = await WaitForRoundAsync();
        await survivors[0].DoAsync("backup", backup);
        await WaitForRoundAsync();
        var kept = (await survivors[0].SpacesAsync())
            .Where(part => ReportedAdvice.TextsOf(part, "members").Count(name => survivors.Contains(cluster[name])) >= 2)
            .Select(part => part.GetProperty("prefix").GetString())
            .ToHashSet(StringComparer.Ordinal);
        await Task.WhenAll(lost.Concat(survivors.Where(_ => random.Next(3) == 0)).ToArray().Select(node => node.KillAsync()));
        await stop.CancelAsync();
        await writers;
        Array.ForEach(lost, node => node.Wipe());

        output.WriteLine(await survivors.RepairAsync(backup));

        foreach (var key in Keys)
        {
            var value = int.Parse(await survivors[0].ReadWhenServedAsync(key), CultureInfo.InvariantCulture);
            Assert.InRange(value, kept.Contains(PartHash.PartOf(key, Nodes)) ? acknowledged[key] : inBackup[key], int.MaxValue);
        }

        await survivors[1].WriteToAllAsync(Keys);
    }

    /// <summary>Waits until each key has a new value, and returns the values.</summary>
    private async Task<Dictionary<string, int>> WaitForRoundAsync()
    {
        var before = Keys.ToDictionary(key => key, key => acknowledged.GetValueOrDefault(key), StringComparer.Ordinal);
        await Eventually.BecomesTrueAsync(() => Keys.All(key => acknowledged.GetValueOrDefault(key) > before[key]), "all keys are written");
        return new Dictionary<string, int>(acknowledged, StringComparer.Ordinal);
    }

    // An increment of unknown outcome can only raise a value, whenever it takes effect.
    private async Task WriteAsync(NodeUnderTest node, string[] keys, CancellationToken stop)
    {
        try
        {
            for (var turn = 1; !stop.IsCancellationRequested; turn++)
            {
                var key = keys[turn % keys.Length];
                var increment = Encoding.UTF8.GetBytes($$"""{"then":[{"cmd":"incr","key":"{{key}}"}]}""");
                if ((await node.Client.SendAsync(HttpMethod.Post, "/v1/storage/txn", increment)).IsSuccess)
                {
                    acknowledged.AddOrUpdate(key, 1, (_, count) => count + 1);
                }
            }
        }
        catch (HttpRequestException)
        {
            // The node was killed.
        }
    }
}
