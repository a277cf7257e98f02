using Keva.Api;
using Keva.Journal.Directories;
using Keva.Node.Hosting;
using Keva.Node.Recovery.Executor;
using Keva.Node.Recovery.Offline;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Recovery.Replicas;
using Keva.Tests.Journal.Support;
using Keva.Tests.Node.Backups.Files;

namespace Keva.Tests.Node.Recovery;

public sealed class RepairExecutorTests : IDisposable
{
    private static readonly string Lost = SampleDirectory.Old.ToString();

    private readonly TemporaryDirectory parent = new();
    private readonly RepairExecutor executor;
    private int openedBackups;

    public RepairExecutorTests() => executor = new RepairExecutor(RepairMode.ByHand, OpenBackupAsync, RandomId.Next, TimeProvider.System);

    private NodeDirectory Host => new("host1", parent.File("work"));

    public void Dispose()
    {
        executor.Dispose();
        parent.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_recovery_by_hand_names_the_lost_cluster_in_its_id_and_backs_up_a_survivor_with_spaces(bool hasSpace)
    {
        SampleDirectory.MakeMember(Host.Path, hasSpace);

        var outcome = await TakeAsync(new RepairStep.Recover(Host, Lost));

        Assert.Equal(SuccessorKind.RepairedByHand, SuccessorId.KindOf(outcome.Cluster.ToString(), Lost));
        Assert.Equal(hasSpace, File.Exists(outcome.FormerData));
    }

    [Fact]
    public async Task A_repeated_recovery_still_names_the_cluster_that_the_other_survivors_know()
    {
        SampleDirectory.MakeMember(Host.Path);
        var interrupted = SuccessorId.Create(Lost, SuccessorKind.RepairedByHand, random: 1);
        using (var node = await StoppedNode.OpenAsync(new DyingDirectory(StoppedDirectory.Open(Host.Path))))
        {
            await Assert.ThrowsAsync<ProcessDiedException>(() => node.RecoverAsync(interrupted, DateTimeOffset.UtcNow));
        }

        var repeated = await TakeAsync(new RepairStep.Recover(Host, interrupted.ToString()));
        var later = await TakeAsync(new RepairStep.Recover(Host, repeated.Cluster.ToString()));

        Assert.True(SuccessorId.Follows(repeated.Cluster.ToString(), Lost));
        Assert.True(SuccessorId.Follows(later.Cluster.ToString(), repeated.Cluster.ToString()));
    }

    [Fact]
    public async Task A_command_refuses_a_directory_whose_node_would_take_another_step_at_its_start()
    {
        SampleDirectory.MakeMember(Host.Path);
        new RepairDirectory(Host.Path).WriteStep("{}"u8.ToArray());

        var refusal = await Assert.ThrowsAsync<ClusterRecoveryException>(() => TakeAsync(new RepairStep.Recover(Host, Lost)));

        Assert.Contains("recovery-step", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(SampleDirectory.Old.Value, WorkingDirectory.PeekIdentity(Host.Path)!.Cluster);
    }

    [Fact]
    public async Task A_backup_is_opened_once_for_all_groups_and_never_replaces_a_group_that_serves_again()
    {
        var cluster = new RecordingCluster(serving: "c/");
        var backup = new BackupInventory(SampleBackup.Description, new Dictionary<string, long>());

        await RestoreAsync("a/");
        await RestoreAsync("b/");
        await Assert.ThrowsAsync<ClusterRecoveryException>(() => RestoreAsync("c/"));

        Assert.Equal(["restore a/ from 3 bytes", "restore b/ from 3 bytes"], cluster.Changes);
        Assert.Equal(1, openedBackups);

        Task RestoreAsync(string group) => executor.TakeAsync(new RepairStep.Restore(group, backup, Force: true), cluster, default);
    }

    private Task<DirectoryOutcome> TakeAsync(RepairStep.InDirectory step) => executor.TakeAsync(step, new RepairDirectory(Host.Path));

    private Task<Stream> OpenBackupAsync(BackupName name)
    {
        openedBackups++;
        return Task.FromResult<Stream>(new MemoryStream([1, 2, 3]));
    }

    private sealed class RecordingCluster(string serving) : IRepairCluster
    {
        public List<string> Changes { get; } = [];

        public Task<bool> IsDownAsync(string group, CancellationToken cancellation) => Task.FromResult(group != serving);

        public Task RemoveAsync(string member, CancellationToken cancellation) => throw new NotSupportedException();

        public Task<RebuildModel> RebuildAsync(string group, bool mayBeEmpty, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public async Task RestoreAsync(string group, Stream backup, string name, bool force, CancellationToken cancellation) =>
            Changes.Add($"restore {group} from {await backup.ReadAsync(new byte[8], cancellation)} bytes");
    }
}
