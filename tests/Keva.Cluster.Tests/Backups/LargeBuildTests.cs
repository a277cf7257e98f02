using System.Diagnostics;
using System.Globalization;
using System.Text;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;
using static Keva.Cluster.Tests.Backups.ChangeSteps;

namespace Keva.Cluster.Tests.Backups;

/// <summary>The memory and the time that <c>keva backup build</c> needs. The test prints both.</summary>
/// <remarks>It compares the times of two builds, so it runs alone.</remarks>
[Collection(nameof(WholeMachine))]
[Trait(Tier.Name, Tier.Search)]
public sealed class LargeBuildTests(ITestOutputHelper output) : IDisposable
{
    private const int Keys = 1_000_000;
    private const int KeysPerWrite = 125;

    private static readonly string Value = new('v', 100);

    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [FactOnLinux]
    public async Task A_million_keys_and_ten_million_changes_need_at_most_256_MB()
    {
        var backups = Directory.CreateDirectory(directory.Sub("backups")).FullName;
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        await WriteAllKeysAsync(node);
        await node.StopAsync();
        node.Start([.. SettingsFor(backups), "backup.interval=720h"]);
        await node.WaitUntilReadyAsync();
        await node.WaitUntilChangesAreSavedAsync();
        var revisions = new List<long>();
        while (revisions.Count < 10)
        {
            revisions.Add(await WriteAllKeysAsync(node));
        }

        await node.StopAsync();
        Assert.Single(Directory.GetFiles(backups, "*.backup"));

        var (few, all) = (await BuildAsync(backups, revisions[1]), await BuildAsync(backups, revisions[9]));

        // Five times the changes, and a generous factor for the logarithm and for noise.
        Assert.InRange(all / few, 0, 10);
    }

    /// <summary>Writes each key once, in an order that is far from sorted. Returns the last revision.</summary>
    private static async Task<long> WriteAllKeysAsync(NodeUnderTest node)
    {
        var revisions = new long[Keys / KeysPerWrite];
        await Parallel.ForAsync(0, revisions.Length, new ParallelOptions { MaxDegreeOfParallelism = 4 }, async (write, _) =>
        {
            var steps = Enumerable.Range(write * KeysPerWrite, KeysPerWrite)
                .Select(number => $$"""{"cmd":"set","key":"users/{{number * 7919L % Keys:d8}}","val":"{{Value}}"}""");
            var body = Encoding.UTF8.GetBytes($$"""{"then":[{{string.Join(',', steps)}}]}""");
            var answer = await node.Client.SendAsync(HttpMethod.Post, "/v1/storage/txn", body);
            Assert.True(answer.IsSuccess, answer.ToString());
            revisions[write] = answer.Revision;
        });
        return revisions.Max();
    }

    private static long PeakBytesOf(int process)
    {
        try
        {
            var line = File.ReadLines($"/proc/{process}/status").FirstOrDefault(one => one.StartsWith("VmHWM:", StringComparison.Ordinal));
            return line is null ? 0 : 1024 * long.Parse(line.AsSpan()[6..^2], CultureInfo.InvariantCulture);
        }
        catch (IOException)
        {
            return 0;
        }
    }

    private async Task<TimeSpan> BuildAsync(string backups, long revision)
    {
        var clock = Stopwatch.StartNew();
        await using var build = KevaProcess.Start(["backup", "build", backups, "--until", $"{revision}", "--output", directory.Sub("new")]);
        var (ended, peak) = (build.WaitForEndAsync(TimeSpan.FromMinutes(10)), 0L);
        await Eventually.BecomesTrueAsync(
            () => (peak = Math.Max(peak, PeakBytesOf(build.Id))) > 0 && ended.IsCompleted, "the build ends", TimeSpan.FromMinutes(10));
        output.WriteLine($"{clock.Elapsed.TotalSeconds:0.0} s, {peak / 1_000_000} MB: {(await ended).Output}");
        Assert.Contains($"{Keys} keys", (await ended).Output, StringComparison.Ordinal);
        Assert.InRange(peak, 1, 256_000_000);
        return clock.Elapsed;
    }
}
