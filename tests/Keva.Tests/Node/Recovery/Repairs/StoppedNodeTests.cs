using Keva.Journal;
using Keva.Journal.Directories;
using Keva.Journal.Events;
using Keva.Node.Contracts;
using Keva.Node.Group.Checkpoints;
using Keva.Node.Placement.Counters;
using Keva.Node.Recovery.Offline;
using Keva.Node.Recovery.Replicas;
using Keva.Node.Recovery.Restores;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;
using Keva.Store;
using Keva.Tests.Journal.Support;
using Keva.Tests.Node.Backups.Files;
using static Keva.Tests.Node.Recovery.SampleDirectory;

namespace Keva.Tests.Node.Recovery.Repairs;

public sealed class StoppedNodeTests : IDisposable
{
    private static readonly ClusterId New = new(0xbeef);
    private static readonly DateTimeOffset Now = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);

    private readonly TemporaryDirectory parent = new();

    private string DirectoryPath => parent.File("work");

    private string IdentityPath => Path.Combine(DirectoryPath, "node.json");

    public void Dispose() => parent.Dispose();

    [Fact]
    public async Task Inspecting_a_stopped_node_changes_neither_its_identity_nor_its_journal()
    {
        MakeMember();
        var identity = File.ReadAllBytes(IdentityPath);
        var journal = ReadJournal();

        using (var node = await StoppedNode.OpenAsync(DirectoryPath))
        {
            Assert.Equal(Old, node.Survivor.Cluster);
            Assert.Equal(Samples.Id(5, 3), node.Survivor.LastEntry);
        }

        Assert.Equal(identity, File.ReadAllBytes(IdentityPath));
        Assert.Equal(journal, ReadJournal());
    }

    [Fact]
    public async Task A_recovered_node_becomes_the_only_voter_of_a_new_cluster()
    {
        MakeMember();
        await RecoverAsync(New);

        var survivor = await InspectAsync();

        Assert.Equal(New, survivor.Cluster);
        Assert.True(survivor.IsOnlyVoter);
        Assert.Equal(Samples.Id(6, 4), survivor.LastEntry);
        Assert.Equal(new Term(4), survivor.Term);
        using var directory = WorkingDirectory.OpenExisting(DirectoryPath);
        Assert.True(ClusterConfigurationCodec.TryDecode(directory.Identity.FirstConfiguration.Span, out var first));
        Assert.Equal(survivor.Configuration, first);
    }

    [Fact]
    public async Task A_recovered_cluster_starts_above_the_revisions_of_the_old_cluster()
    {
        MakeMember();

        await RecoverAsync(New);

        using var checkpoints = SqliteCheckpointStore.Open(Path.Combine(DirectoryPath, "checkpoint.db"));
        var loaded = new TaskCompletionSource<object>(TaskCreationOptions.RunContinuationsAsynchronously);
        checkpoints.Load(new CheckpointLoader(loaded.SetResult));
        var state = Assert.IsType<CheckpointLoaded>(await loaded.Task).State;
        Assert.Equal(RestoredRevision.After(5, Now), state.Revision);
        Assert.Equal(4, state.Count);
        state.CheckInvariants();
    }

    [Fact]
    public async Task Replicas_of_spaces_are_included_in_a_backup_and_survive_recovery()
    {
        MakeMember();
        var replica = ReadJournal(Space);
        using (var node = await StoppedNode.OpenAsync(DirectoryPath))
        {
            var space = Assert.Single(node.Survivor.Spaces);
            Assert.Equal(new SurvivingSpace("cache/", 1, new SurvivingReplica(Samples.Id(7, 4), Keys: 2)), space);
            using var backup = new MemoryStream();
            await node.BackUpAsync(backup, Now, default);
            var keys = (await SampleBackup.ReadAsync(backup.ToArray())).Select(line => line[..line.IndexOf('=', StringComparison.Ordinal)]);
            Assert.Equal(["a", "cache/6", "cache/7", "d", "e", "f"], keys);
            await node.RecoverAsync(New, Now).WaitAsync(Deadline);
        }

        Assert.Equal(2, Assert.Single((await InspectAsync()).Spaces).Replica!.Keys);
        Assert.Equal(replica, ReadJournal(Space));
    }

    [Fact]
    public async Task A_space_without_a_replica_on_this_node_is_still_listed()
    {
        MakeMember(isInSpace: false);

        Assert.Equal(new SurvivingSpace("cache/", 1, Replica: null), Assert.Single((await InspectAsync()).Spaces));
    }

    [Fact]
    public async Task A_replica_with_only_a_checkpoint_counts_as_a_survivor()
    {
        MakeMember(isInSpace: false);
        using (var checkpoints = SqliteCheckpointStore.Open(Path.Combine(DirectoryPath, "space-1.db")))
        using (var arrived = await CheckpointBuilder.BeginAsync(checkpoints))
        {
            await arrived.AddAsync(
                [KeyValueRecord.Create(new RecordView("cache/a"u8, default, createRevision: 3, modRevision: 3, version: 1))]);
            await arrived.InstallAsync(Samples.Id(9, 3), revision: 3, Three);
        }

        Assert.Equal(new SurvivingReplica(Samples.Id(9, 3), Keys: 1), Assert.Single((await InspectAsync()).Spaces).Replica);
    }

    [Fact]
    public async Task A_recovery_that_fails_before_writing_the_identity_changes_nothing_and_can_be_retried()
    {
        MakeMember();
        var journal = ReadJournal();
        var obstacle = Directory.CreateDirectory(IdentityPath + ".new");

        using (var node = await StoppedNode.OpenAsync(DirectoryPath))
        {
            await Assert.ThrowsAnyAsync<IOException>(() => node.RecoverAsync(New, Now));
        }

        Assert.Equal(Old, (await InspectAsync()).Cluster);
        Assert.Equal(journal, ReadJournal());
        obstacle.Delete();
        await AssertCanBeDoneAgainAsync(Samples.Id(6, 4));
    }

    [Fact]
    public async Task A_crash_before_the_checkpoint_leaves_the_new_cluster_id_and_recovery_can_be_retried()
    {
        MakeMember();
        var journal = ReadJournal();

        using (var node = await StoppedNode.OpenAsync(new DyingDirectory(StoppedDirectory.Open(DirectoryPath))))
        {
            await Assert.ThrowsAsync<ProcessDiedException>(() => node.RecoverAsync(New, Now));
        }

        var survivor = await InspectAsync();
        Assert.Equal(New, survivor.Cluster);
        Assert.Equal(Three, survivor.Configuration);
        Assert.Equal(journal, ReadJournal());
        await AssertCanBeDoneAgainAsync(Samples.Id(6, 4));
    }

    [Fact]
    public async Task A_recovery_that_crashes_before_the_journal_write_takes_effect_and_can_be_retried()
    {
        MakeMember();

        await CrashAsync(isWritten: false);

        var survivor = await InspectAsync();
        Assert.Equal(New, survivor.Cluster);
        Assert.True(survivor.IsOnlyVoter);
        await AssertCanBeDoneAgainAsync(Samples.Id(7, 5));
    }

    [Fact]
    public async Task A_recovery_that_crashes_after_the_journal_write_takes_effect_and_can_be_retried()
    {
        MakeMember();

        await CrashAsync(isWritten: true);

        var survivor = await InspectAsync();
        Assert.Equal(New, survivor.Cluster);
        Assert.True(survivor.IsOnlyVoter);
        await AssertCanBeDoneAgainAsync(Samples.Id(7, 5));
    }

    [Fact]
    public async Task A_recovery_reports_a_full_disk_and_can_be_retried()
    {
        MakeMember();
        using (var node = await OpenAsync((path, events) => new FullJournal(SqliteJournal.Open(path, events), events)))
        {
            var refusal = await Assert.ThrowsAsync<ClusterRecoveryException>(() => node.RecoverAsync(New, Now).WaitAsync(Deadline));
            Assert.Contains("the disk is full", refusal.Message, StringComparison.Ordinal);
        }

        await AssertCanBeDoneAgainAsync(Samples.Id(7, 5));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_a_change_advances_the_time_of_the_last_write(bool isRecovered)
    {
        MakeMember();
        var longAgo = DateTimeOffset.UnixEpoch.AddYears(30);
        Array.ForEach(Directory.GetFiles(DirectoryPath), file => File.SetLastWriteTimeUtc(file, longAgo.UtcDateTime));

        using (var node = await StoppedNode.OpenAsync(DirectoryPath))
        {
            // Opening does this to the files that a crash has left.
            File.SetLastWriteTimeUtc(Path.Combine(DirectoryPath, "journal.db"), Now.UtcDateTime);
            if (isRecovered)
            {
                await node.RecoverAsync(New, Now);
            }
        }

        using var directory = StoppedDirectory.Open(DirectoryPath);
        Assert.Equal(isRecovered, directory.LastWrite != longAgo);
    }

    [Fact]
    public async Task A_running_node_cannot_be_inspected_and_an_inspected_node_cannot_start()
    {
        MakeMember();
        using (WorkingDirectory.Open(DirectoryPath, "host1", Self))
        {
            var refusal = await Assert.ThrowsAsync<WorkingDirectoryException>(() => StoppedNode.OpenAsync(DirectoryPath));
            Assert.Contains("in use by another process", refusal.Message, StringComparison.Ordinal);
            Assert.EndsWith("Stop its node first.", refusal.Message, StringComparison.Ordinal);
        }

        using var node = await StoppedNode.OpenAsync(DirectoryPath);
        Assert.Throws<WorkingDirectoryException>(() => WorkingDirectory.Open(DirectoryPath, "host1", Self));
    }

    [Fact]
    public async Task A_node_that_never_joined_a_cluster_is_refused_and_its_directory_is_unlocked()
    {
        WorkingDirectory.Open(DirectoryPath, "host1", Self).Dispose();

        var refusal = await Assert.ThrowsAsync<ClusterRecoveryException>(() => StoppedNode.OpenAsync(DirectoryPath));

        Assert.Contains("never been part of a cluster", refusal.Message, StringComparison.Ordinal);
        WorkingDirectory.Open(DirectoryPath, "host1", Self).Dispose();
    }

    [Fact]
    public async Task An_empty_or_missing_directory_is_refused_and_left_unchanged()
    {
        Directory.CreateDirectory(DirectoryPath);

        var refusal = await Assert.ThrowsAsync<WorkingDirectoryException>(() => StoppedNode.OpenAsync(DirectoryPath));
        await Assert.ThrowsAsync<WorkingDirectoryException>(() => StoppedNode.OpenAsync(parent.File("none")));

        Assert.Contains("is not the working directory of a node", refusal.Message, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(DirectoryPath));
        Assert.False(Directory.Exists(parent.File("none")));
    }

    [Theory]
    [InlineData("node.json")]
    [InlineData("journal.db")]
    [InlineData("checkpoint.db")]
    public async Task The_error_for_a_damaged_file_names_the_file(string file)
    {
        MakeMember();
        File.WriteAllText(Path.Combine(DirectoryPath, file), string.Concat(Enumerable.Repeat("this is no such file ", 500)));

        var refusal = await Assert.ThrowsAnyAsync<IOException>(() => StoppedNode.OpenAsync(DirectoryPath).WaitAsync(Deadline));

        Assert.Contains(file, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_without_its_journal_is_refused()
    {
        MakeMember();
        File.Delete(Path.Combine(DirectoryPath, "journal.db"));

        var refusal = await Assert.ThrowsAsync<WorkingDirectoryException>(() => StoppedNode.OpenAsync(DirectoryPath));

        Assert.Contains("journal.db is missing or empty", refusal.Message, StringComparison.Ordinal);
    }

    private void MakeMember(bool isInSpace = true) => SampleDirectory.MakeMember(DirectoryPath, isInSpace);

    private string ReadJournal(GroupId group = default)
    {
        var events = new RecordingEvents();
        using var journal = LogJournal.Open(Path.Combine(DirectoryPath, "journal.db"), events, SqliteJournalHarness.Options);
        journal.Recover(group);
        Assert.True(events.Wait(received => received.RecoveredLogs.Count == 1, Deadline));
        return Samples.Describe(events.RecoveredLogs[group]);
    }

    private Task<StoppedNode> OpenAsync(Func<string, IJournalEvents, IJournal> openJournal) =>
        StoppedNode.OpenAsync(new StoppedDirectory(WorkingDirectory.OpenExisting(DirectoryPath), openJournal));

    private async Task<Survivor> InspectAsync()
    {
        using var node = await StoppedNode.OpenAsync(DirectoryPath);
        return node.Survivor;
    }

    private async Task RecoverAsync(ClusterId cluster)
    {
        using var node = await StoppedNode.OpenAsync(DirectoryPath);
        await node.RecoverAsync(cluster, Now).WaitAsync(Deadline);
    }

    private async Task CrashAsync(bool isWritten)
    {
        using var node = await OpenAsync((path, events) => new CrashingJournal(SqliteJournal.Open(path, events), isWritten));
        await Assert.ThrowsAsync<ProcessDiedException>(() => node.RecoverAsync(New, Now));
    }

    private async Task AssertCanBeDoneAgainAsync(EntryId last)
    {
        var again = new ClusterId(0xabba);
        await RecoverAsync(again);
        var survivor = await InspectAsync();
        Assert.Equal(again, survivor.Cluster);
        Assert.True(survivor.IsOnlyVoter);
        Assert.Equal(last, survivor.LastEntry);
    }

    /// <summary>The process dies during the write: either before the write reaches the disk, or before the disk confirms it.</summary>
    private sealed class CrashingJournal(IJournal inner, bool isWritten) : IJournal
    {
        public JournalStatistics Statistics => inner.Statistics;

        public void Replay(GroupId group) => inner.Replay(group);

        public void Write(EventWrite write)
        {
            if (isWritten)
            {
                inner.Write(write);
            }

            throw new ProcessDiedException();
        }

        public void Delete(GroupId group, long through) => inner.Delete(group, through);

        public void Dispose() => inner.Dispose();
    }

    /// <summary>The disk has no space for the write.</summary>
    private sealed class FullJournal(IJournal inner, IJournalEvents events) : IJournal
    {
        public JournalStatistics Statistics => inner.Statistics;

        public void Replay(GroupId group) => inner.Replay(group);

        public void Write(EventWrite write) => events.Stalled(new StorageProblem(StorageProblemKind.DiskFull, "the disk is full"));

        public void Delete(GroupId group, long through) => inner.Delete(group, through);

        public void Dispose() => inner.Dispose();
    }
}
