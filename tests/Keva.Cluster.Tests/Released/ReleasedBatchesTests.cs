using Keva.Client;
using Keva.Cluster.Tests.Capacity;
using Keva.Cluster.Tests.Harness;
using Keva.Tests.Node.Telemetry;

namespace Keva.Cluster.Tests.Released;

/// <summary>
/// A node of each release from 1.3.0 on has used what command version 16 adds, and was killed: batches of writes, kept deadlines and
/// repeated versions. It did so below one prefix for its checkpoint, and below another for its journal. Its checkpoint also has the gap
/// that a purge leaves.
/// </summary>
public sealed class ReleasedBatchesTests(ITestOutputHelper output) : IDisposable
{
    private const string FileName = "batches.tar.br";
    private const string PurgedKey = "checkpoint/kept/password";
    private const int Increments = 50;
    private const int KeptVersions = 3;

    private static readonly string[] Prefixes = ["checkpoint/", "journal/"];

    // The key must outlive every test run.
    private static readonly TimeSpan Century = TimeSpan.FromDays(36500);

    private readonly TemporaryDirectory data = new();

    public static TheoryData<string> All => Releases.NamesWith(FileName);

    public void Dispose() => data.Dispose();

    [Theory]
    [MemberData(nameof(All))]
    public async Task The_batches_kept_deadlines_repeated_versions_and_purges_of_a_release_stay_in_effect(string release)
    {
        await DataArchive.UnpackAsync(await Releases.ArchiveAsync(release, FileName, CreateArchiveAsync), data.Path);
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, directoryOf: data.Sub);
        await using var keva = new KevaClient(cluster.Nodes[0].Url);

        foreach (var prefix in Prefixes)
        {
            Assert.Equal(Increments + 1, await keva.IncrementAsync(prefix + "counter"));

            var login = await keva.GetAsync(prefix + "login");
            Assert.Equal("bob", login?.Text);
            Assert.True(login?.TimeToLive > Century / 2);

            // The next version must push out the repeated one, and not the oldest.
            await keva.SetAsync(prefix + "kept/colour", "blue");
            var colours = await keva.GetHistoryAsync(prefix + "kept/colour").Select(version => version.Text).ToListAsync();
            Assert.Equal(["blue", "green", "red"], colours);
        }

        var refusal = await Assert.ThrowsAsync<KevaException>(async () => await keva.WatchAsync(PurgedKey, since: 0).FirstAsync());
        Assert.Equal("compacted", refusal.Code);
        Assert.Equal("1", (await keva.WatchAsync("checkpoint/counter", since: 0).FirstAsync()).Text);
    }

    private static async Task WriteAsync(KevaClient keva, string prefix)
    {
        await keva.Operations.KeepVersionsAsync(prefix + "kept/", KeptVersions);
        await keva.SetAsync(prefix + "login", "ann", Century);
        await keva.SetAsync(prefix + "login", "bob", KevaClient.KeepTimeToLive);

        foreach (var colour in Enumerable.Repeat("green", KeptVersions).Prepend("red"))
        {
            await keva.SetAsync(prefix + "kept/colour", colour);
        }

        // The answers above have told the client that the cluster takes batches.
        await Task.WhenAll(Enumerable.Range(0, Increments).Select(_ => keva.IncrementAsync(prefix + "counter")));
    }

    private static async Task<double> CountBatchesAsync(NodeUnderTest node)
    {
        var metrics = PrometheusParser.Parse((await node.Client.SendAsync(HttpMethod.Get, "/metrics")).Text);
        return metrics["keva_http_request_duration_seconds"].Count(("method", "POST"), ("route", "/v1/storage/writes"), ("code", "200"));
    }

    private async Task CreateArchiveAsync(string archive)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, ["journal.checkpoint-interval=1h"]);
        var node = cluster.Nodes[0];
        await using var keva = new KevaClient(node.Url);
        await WriteAsync(keva, Prefixes[0]);
        var batchesInCheckpoint = await CountBatchesAsync(node);
        await keva.SetAsync(PurgedKey, "leaked");
        await keva.SetAsync(PurgedKey, "new");
        await keva.Operations.PurgeVersionsAsync(PurgedKey);

        // A backup makes the node write a checkpoint.
        await node.DoAsync("backup", Path.Combine(cluster.DirectoryPath, "backup"));
        await WriteAsync(keva, Prefixes[1]);

        Assert.InRange(batchesInCheckpoint, 1, await CountBatchesAsync(node) - 1);
        Assert.True(await node.MetricAsync("keva_disk_checkpoint_lag_entries") > KeptVersions, "a checkpoint has the last writes");
        await node.KillAsync();
        await DataArchive.PackAsync(archive, cluster.Nodes, []);
    }
}
