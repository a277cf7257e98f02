using Keva.Cluster.Tests.Capacity;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Failures;

public sealed class SlowLinkTests(ITestOutputHelper output)
{
    private const int LineBytesPerSecond = 2 << 20;

    [Fact]
    public async Task A_follower_needs_at_most_one_snapshot_although_writes_use_half_of_its_bandwidth()
    {
        string[] settings = ["raft.retained-log-entries=10", "journal.checkpoint-interval=500ms"];
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: settings, canBeCut: true);
        var (leader, slow) = (cluster.Nodes[0], cluster.Nodes[2]);
        await cluster.MakeLeaderAsync(leader);
        await slow.KillAsync();
        var value = new byte[LineBytesPerSecond / 20];
        await BulkLoad.RunAsync([leader.UserPort], connections: 4, count: 120, value);
        await leader.WaitUntilLogIsTrimmedPastAsync(slow);
        cluster.Network.SlowDown(slow, LineBytesPerSecond);

        slow.Start();
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                var written = await leader.Client.SetAsync("hot", value);
                return written.IsSuccess && await slow.NotReadyReasonAsync() is null
                    && (await slow.Client.GetStaleAsync("hot")) is { IsSuccess: true, Body.Length: > 0 } read
                    && read.TaggedRevision >= written.Revision - 20;
            },
            "the follower has caught up",
            TimeSpan.FromMinutes(2),
            pause: TimeSpan.FromMilliseconds(100));

        Assert.InRange(slow.Log.Split("Installed the snapshot of entry").Length - 1, 0, 1);
    }
}
