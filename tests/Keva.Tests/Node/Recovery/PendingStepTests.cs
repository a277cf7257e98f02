using System.Text;
using Keva.Journal.Directories;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Transfer;
using Keva.Node.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Group.Checkpoints;
using Keva.Node.Hosting;
using Keva.Node.Recovery.Executor;
using Keva.Node.Recovery.Offline;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Recovery.Unattended;
using Keva.Tests.Journal.Support;
using Keva.Tests.Node.Backups.Files;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Tests.Node.Recovery;

/// <summary>A node starts beside the file <c>recovery-step</c>, as release 1.3.0 writes it.</summary>
public sealed class PendingStepTests : IDisposable
{
    private const string Lost = "000000000000feed";
    private const string Repair = """{"action":"Repair","cluster":"000000000000feed"}""";
    private const string Restore = """{"action":"Restore","cluster":"000000000000feed"}""";
    private const string StartEmpty = """{"action":"StartEmpty","cluster":"000000000000feed"}""";
    private const string Join = """{"action":"Join","cluster":"000000000000beef"}""";
    private const string SetAside = """{"action":"SetAside","cluster":"000000000000feed"}""";

    private const string RestoreMain = """
        {"action":"RestoreMain","cluster":"000000000000feed","table":{"spaces":[],"former_clusters":[],"command_version":16,"revision":5}}
        """;

    // The node's own data has four keys in the main group, and two in a space.
    private const int OwnKeys = 6;

    private readonly TemporaryDirectory parent = new();

    public PendingStepTests()
    {
        SampleDirectory.MakeMember(Work);
        Directory.CreateDirectory(Backups);
    }

    internal static string[] ReleasedFiles { get; } = [Repair, Restore, RestoreMain, StartEmpty, Join, SetAside];

    private string Work => parent.File("work");

    private string Backups => parent.File("backups");

    private string StepPath => Path.Combine(Work, "recovery-step");

    public void Dispose() => parent.Dispose();

    [Fact]
    public void Each_step_is_written_as_release_1_3_0_reads_it() => Assert.All(ReleasedFiles, text => Assert.Equal(
        text, Encoding.UTF8.GetString(StepFile.Encode(StepFile.Decode(Encoding.UTF8.GetBytes(text), NodeDirectory.Own("host1"))))));

    [Theory]
    [InlineData(Repair, 4)]
    [InlineData(Restore, 3)]
    [InlineData(RestoreMain, 3)]
    [InlineData(StartEmpty, 0)]
    public async Task A_founding_step_is_finished_and_keeps_the_former_data(string step, int mainKeys)
    {
        await SaveBackupAsync();

        await FinishAsync(step);

        using (var node = await StoppedNode.OpenAsync(Work))
        {
            Assert.True(node.Survivor.IsOnlyVoter);
            Assert.Equal(mainKeys, node.Survivor.CheckpointKeys);
            Assert.True(SuccessorId.KindOf(node.Survivor.Cluster.ToString(), Lost) is SuccessorKind.Repaired or SuccessorKind.Restored);
        }

        Assert.Equal(OwnKeys, await CountFormerKeysAsync());
    }

    [Fact]
    public async Task A_node_starts_empty_after_any_id_that_the_desired_state_accepts()
    {
        var desired = DesiredState.Parse("desired.toml", "abandon = '0000000000000000'"u8);
        var step = new RepairStep.RestoreAll(NodeDirectory.Own("host1"), desired.Lost!, Backup: null);

        await FinishAsync(Encoding.UTF8.GetString(StepFile.Encode(step)));

        Assert.True(SuccessorId.Follows(new ClusterId(WorkingDirectory.PeekIdentity(Work)!.Cluster).ToString(), desired.Lost!));
    }

    [Theory]
    [InlineData(Join, 0xbeefUL)]
    [InlineData(SetAside, null)]
    public async Task A_following_step_is_finished_and_keeps_the_former_data(string step, ulong? cluster)
    {
        await FinishAsync(step);

        Assert.Equal(cluster, WorkingDirectory.PeekIdentity(Work)?.Cluster);
        Assert.Equal(OwnKeys, await CountFormerKeysAsync());
    }

    [Theory]
    [InlineData(Repair)]
    [InlineData(RestoreMain)]
    [InlineData(Join)]
    public async Task A_repeated_step_keeps_the_backup_from_before_its_first_attempt(string step)
    {
        await SaveBackupAsync();

        await FinishAsync(step);
        await FinishAsync(step);

        Assert.Equal(OwnKeys, await CountFormerKeysAsync());
    }

    [Theory]
    [InlineData("")]
    [InlineData("null")]
    [InlineData("""{"action":"Merge","cluster":"000000000000feed"}""")]
    [InlineData("""{"action":"Join","cluster":"feed"}""")]
    [InlineData("""{"action":"Join","cluster":"0000000000000000"}""")]
    [InlineData("""{"action":"RestoreMain","cluster":"000000000000feed"}""")]
    public async Task A_step_that_cannot_be_read_stops_the_start_and_changes_nothing(string step)
    {
        var refusal = await Assert.ThrowsAsync<IOException>(() => FinishAsync(step));

        Assert.Contains("recovery-step", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(step, await File.ReadAllTextAsync(StepPath));
        Assert.Equal(Lost, new ClusterId(WorkingDirectory.PeekIdentity(Work)!.Cluster).ToString());
    }

    [Theory]
    [InlineData(Restore)]
    [InlineData(RestoreMain)]
    public async Task A_step_whose_backups_are_gone_is_forgotten_so_that_the_nodes_decide_anew(string step)
    {
        await Assert.ThrowsAsync<IOException>(() => FinishAsync(step));

        Assert.False(File.Exists(StepPath));
        Assert.Equal(Lost, new ClusterId(WorkingDirectory.PeekIdentity(Work)!.Cluster).ToString());
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(true, 1)]
    [InlineData(true, 2)]
    [InlineData(true, 3)]
    [InlineData(false, 0)]
    [InlineData(false, 1)]
    [InlineData(false, 3)]
    public async Task A_start_finishes_a_replacement_that_broke_off_and_the_node_keeps_its_backups(bool restores, int progress)
    {
        var leaving = Work + ".setting-aside";
        var backups = Path.Combine(Work, WorkingDirectory.BackupFolder);
        Directory.CreateDirectory(backups);
        await File.WriteAllTextAsync(Path.Combine(backups, "saved"), "keys");
        await File.WriteAllTextAsync(StepPath, restores ? Restore : SetAside);
        Directory.Move(Work, leaving);
        if (restores)
        {
            SampleDirectory.MakeMember(progress < 2 ? Work + ".restoring" : Work);
        }

        if (progress > 0)
        {
            Directory.CreateDirectory(Work);
        }

        if (progress > 2)
        {
            Directory.Move(Path.Combine(leaving, WorkingDirectory.BackupFolder), backups);
        }

        await StartAsync();

        Assert.Equal("keys", await File.ReadAllTextAsync(Path.Combine(backups, "saved")));
        Assert.Equal(restores, WorkingDirectory.PeekIdentity(Work) is not null);
        Assert.Equal(OwnKeys, await CountFormerKeysAsync());
    }

    private async Task FinishAsync(string step)
    {
        await File.WriteAllTextAsync(StepPath, step);
        await StartAsync();
    }

    private async Task StartAsync()
    {
        var backups = new BackupSurvey([new BackupDisk(Backups)], long.MaxValue, static () => new MemoryStream());
        var node = new NodeDirectory("host1", Work);
        await new PendingStep(node, new RepairDirectory(Work), backups, RandomId.Next, TimeProvider.System, NullLogger.Instance)
            .FinishAsync();
        Assert.False(File.Exists(StepPath));
    }

    private Task SaveBackupAsync()
    {
        var records = SampleBackup.State().From(default).Select(CheckpointRecords.From);
        var description = SampleBackup.Description with { ClusterId = Lost, Revision = 20, Main = new(3, 20) };
        return File.WriteAllBytesAsync(Path.Combine(Backups, "newest.backup"), SampleBackup.Of(records, description, 2));
    }

    /// <summary>Counts the keys in the directory that was moved aside, or else in the backup that the step has written.</summary>
    private async Task<long> CountFormerKeysAsync()
    {
        if (Directory.GetDirectories(Path.GetDirectoryName(Work)!, "work.before-*") is [var aside])
        {
            using var former = await StoppedNode.OpenAsync(aside);
            return former.States.Sum(replica => (long)replica.State.Count);
        }

        var path = Assert.Single(Directory.GetFiles(Work, "before-recovery-*"));
        await using var file = File.OpenRead(path);
        using var reader = new BackupReader(file, path);
        await BackupInventory.ReadAsync(reader, new RepairPlanner([]), CancellationToken.None);
        return reader.Keys;
    }
}
