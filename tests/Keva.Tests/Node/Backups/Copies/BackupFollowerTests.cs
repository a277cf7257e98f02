using Keva.Api;
using Keva.Node.Backups.Copies;
using Keva.Simulator.Backups;

namespace Keva.Tests.Node.Backups.Copies;

/// <summary>From which of three nodes a follower copies.</summary>
public sealed class BackupFollowerTests : IDisposable
{
    private readonly ManualTime clock = new();
    private readonly List<string> log = [];
    private readonly BackupFollower follower;
    private readonly ListingNode[] nodes;

    public BackupFollowerTests()
    {
        follower = new BackupFollower(new SimulatedBackupDisk(), new CopyLimits(Keep: 2, MaxChangeBytes: 1 << 20), clock, log.Add);
        nodes = [new("host1", clock), new("host2", clock), new("host3", clock)];
    }

    private IEnumerable<string> ChoicesOfThird => log.Where(line => line.EndsWith("host3", StringComparison.Ordinal));

    public void Dispose() => follower.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_current_node_stands_in_while_the_changes_of_both_sources_have_stopped(bool haveRestarted)
    {
        await FollowAsync(seconds: 10);
        Array.ForEach(nodes[..2], node => node.StopChanges(haveRestarted));
        await FollowAsync(seconds: 4);
        Assert.Empty(ChoicesOfThird);

        await FollowAsync(seconds: 2);
        Assert.Equal(["copying from host3"], ChoicesOfThird);

        Array.ForEach(nodes, node => node.ResumeChanges());
        await FollowAsync(seconds: 1);
        Assert.Equal(["copying from host3", "no longer copying from host3"], ChoicesOfThird);
    }

    [Fact]
    public async Task No_node_stands_in_while_the_changes_of_all_nodes_have_stopped()
    {
        await FollowAsync(seconds: 10);
        Array.ForEach(nodes, node => node.StopChanges(hasRestarted: false));
        await FollowAsync(seconds: 60);

        Assert.Empty(ChoicesOfThird);
    }

    private async Task FollowAsync(int seconds)
    {
        for (var second = 0; second < seconds; second++)
        {
            clock.Skip(TimeSpan.FromSeconds(1));
            foreach (var node in nodes)
            {
                await follower.StepAsync(node, CancellationToken.None);
            }
        }
    }

    /// <summary>Says how old its changes are, and has no files.</summary>
    private sealed class ListingNode(string name, TimeProvider clock) : IBackupFiles
    {
        private long? stoppedAt;
        private bool knowsChanges = true;

        public void StopChanges(bool hasRestarted)
        {
            stoppedAt = clock.GetTimestamp();
            knowsChanges = !hasRestarted;
        }

        public void ResumeChanges()
        {
            stoppedAt = null;
            knowsChanges = true;
        }

        public Task<BackupFilesModel> ListAsync(long from, CancellationToken cancellation)
        {
            var age = clock.GetElapsedTime(stoppedAt ?? clock.GetTimestamp());
            var changes = knowsChanges ? new SavedChangesModel("chain", File: 1, Revision: 1, (long)age.TotalMilliseconds) : null;
            return Task.FromResult(new BackupFilesModel(name, "00aa", 3600, SavesChanges: true, Backup: null, changes, Files: []));
        }

        public Task<int?> ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken cancellation) =>
            Task.FromResult<int?>(null);
    }
}
