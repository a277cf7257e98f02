using Keva.Cluster.Tests.Harness;
using Keva.Tests;
using static Keva.Cluster.Tests.Backups.ChangeSteps;

namespace Keva.Cluster.Tests.Backups;

/// <summary>Nodes and the follower are killed in turn. Later, all nodes are destroyed with all their disks, under load.</summary>
public sealed class FollowerStoryTests(ITestOutputHelper output)
{
    [FactOnLinux]
    [Trait(Tier.Name, Tier.Timed)]
    public async Task The_copy_lacks_at_most_four_seconds()
    {
        await using var followed = await FollowedCluster.StartAsync(output, size: 3);
        await RunAsync(followed, kills: 1, quiet: TimeSpan.FromSeconds(5), bucket: null);
    }

    [FactIfProgram("minio")]
    [Trait(Tier.Name, Tier.Search)]
    public async Task An_encrypted_bucket_lacks_at_most_thirty_seconds()
    {
        await using var followed = await FollowedCluster.StartAsync(output, size: 3, "backup.interval=30s");
        await using var bucket = await Bucket.StartAsync(followed.PathOf("bucket"));
        await RunAsync(followed, kills: 3, quiet: TimeSpan.FromMinutes(1), bucket);
    }

    private async Task RunAsync(FollowedCluster followed, int kills, TimeSpan quiet, Bucket? bucket)
    {
        string[] options = bucket is null ? [] : ["--after", bucket.UploadCommand];
        var follower = followed.Follow(options);
        await using var bank = new Bank(followed.Cluster);
        bank.Start(clients: 4);
        foreach (var victim in followed.Cluster.Nodes.Take(kills))
        {
            await bank.WaitForTransfersAsync(100);
            await followed.WaitForCopyAsync(bank.Answered.Max(transfer => transfer.Revision!.Value));
            await victim.KillAsync();
            await bank.WaitForTransfersAsync(100);
            victim.Start();
            await victim.WaitUntilReadyAsync();
            await follower.KillAsync();
            await bank.WaitForTransfersAsync(100);
            follower = followed.Follow(options);
        }

        await followed.WaitForCopyAsync(bank.Answered.Max(transfer => transfer.Revision!.Value));
        var quietFrom = DateTimeOffset.UtcNow;
        await Eventually.BecomesTrueAsync(
            () => bank.Answered.Any(transfer => transfer.Begun > quietFrom + quiet), "a quiet time passes", quiet + Eventually.Deadline);

        // The follower dies, too, so that the bucket gets no last upload.
        var lostAt = DateTimeOffset.UtcNow;
        await Task.WhenAll(followed.Cluster.Nodes.Select(node => node.KillAsync()).Append(follower.KillAsync()));
        await bank.StopAsync();
        Array.ForEach(followed.Cluster.Nodes, node => node.Wipe());
        Directory.Delete(followed.Backups, recursive: true);

        await CheckAsync(followed.Copy, seconds: 4);
        if (bucket is not null)
        {
            await CheckAsync(await bucket.DownloadAsync(), seconds: 30);
        }

        async Task CheckAsync(string directory, int seconds)
        {
            var (revision, keys) = await BuildAsync(directory, "latest", followed.PathOf("built"));
            bank.Check(revision, keys);
            var lost = lostAt - bank.Answered.Where(transfer => transfer.Revision > revision).Min(one => (DateTimeOffset?)one.Answered);
            output.WriteLine($"{bank.Answered.Count()} transfers; {Path.GetFileName(directory)} lacks {lost}");
            Assert.False(lost > TimeLimit.OfSeconds(seconds), $"{directory} lacks {lost}");
        }
    }
}
