using Keva.Client;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Locks;

public sealed class RestoredLockTests(ITestOutputHelper output)
{
    [Fact]
    public async Task The_holder_of_a_long_lock_notices_a_restored_cluster_long_before_its_next_renewal()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        await using var keva = new KevaClient(node.Url);
        await using var held = await keva.TryAcquireLockAsync("reports", new KevaLockOptions { TimeToLive = TimeSpan.FromDays(1) });
        var backup = Path.Combine(cluster.DirectoryPath, "backup");
        await node.DoAsync("backup", backup);

        await node.KillAsync();
        node.Wipe();
        var restore = await KevaProcess.RunAsync(
            "restore", backup, "--working-directory", node.DataDirectory, "--node-identity", node.Name);
        Assert.Equal((0, false), (restore.ExitCode, held!.LostToken.IsCancellationRequested));
        node.Start();

        await Eventually.BecomesTrueAsync(() => held.LostToken.IsCancellationRequested, "the holder notices the loss");
    }
}
