using System.Text;
using Keva.Journal;
using Keva.Journal.Directories;
using Keva.Node.Backups.Files;
using Keva.Node.Contracts;
using Keva.Node.Group.Checkpoints;
using Keva.Node.Placement.Counters;
using Keva.Node.Recovery.Offline;
using Keva.Raft;
using Keva.Store;
using Keva.Store.Versions;
using Keva.Tests.Journal.Support;
using Keva.Tests.Node.Backups.Files;
using Keva.Tests.Store;

namespace Keva.Tests.Node.Recovery.Repairs;

public sealed class ClusterRestoreTests : IDisposable
{
    private static readonly RestoredNode Self = new(
        "host1", new NodeId(5), new ClusterId(0xbeef), new DateTimeOffset(2026, 1, 2, 12, 0, 0, TimeSpan.Zero));

    private readonly TemporaryDirectory parent = new();

    private string DirectoryPath => parent.File("work");

    public void Dispose() => parent.Dispose();

    [Fact]
    public async Task A_restore_creates_a_single_node_cluster_with_all_keys_of_the_backup()
    {
        var before = SampleBackup.State();
        await RestoreAsync(SampleBackup.Of(before));

        using var node = await StoppedNode.OpenAsync(DirectoryPath);
        var survivor = node.Survivor;
        Assert.Equal((Self.Node, Self.Name, Self.Cluster), (survivor.Node, survivor.Name, survivor.Cluster));
        Assert.True(survivor.IsOnlyVoter);
        Assert.Equal(SampleBackup.Kept.Length, survivor.CheckpointKeys);
        var state = await LoadAsync();
        Assert.Equal(RestoredRevision.After(before.Revision, Self.Time), state.Revision);
        Assert.Equal(SampleBackup.Kept, state.From(default).Select(record => Encoding.UTF8.GetString(record.Key.Span)));
        foreach (var record in state.From(default))
        {
            Assert.True(before.TryGet(record.Key.Span, out var old));
            Assert.Equal(old, record);
        }
    }

    [Fact]
    public async Task A_restore_omits_excluded_prefixes_and_refuses_a_prefix_that_matches_no_key()
    {
        var backup = SampleBackup.Of(SampleBackup.State());
        var refusal = await Assert.ThrowsAsync<BackupException>(() => RestoreAsync(backup, without: ["dr", "nothing/"]));
        Assert.Contains("'nothing/'", refusal.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(DirectoryPath));

        await RestoreAsync(backup, without: ["dr"]);

        Assert.Equal(["a", "список"], (await LoadAsync()).From(default).Select(record => Encoding.UTF8.GetString(record.Key.Span)));
    }

    [Fact]
    public async Task A_crash_at_any_step_marks_the_restore_as_unfinished_and_a_retry_succeeds()
    {
        var images = new List<string>();
        await RestoreAsync(
            SampleBackup.Of(SampleBackup.State(), recordsInPart: 1), () => images.Add(CopyOf(DirectoryPath, $"image{images.Count}")));
        Assert.InRange(images.Count, 5, int.MaxValue);

        // The second-to-last step: the identity exists, and the restore-unfinished marker has not been deleted yet.
        images.Add(CopyOf(DirectoryPath, "marked"));
        File.Copy(Path.Combine(images[0], "restore-unfinished"), Path.Combine(images[^1], "restore-unfinished"));
        foreach (var image in images)
        {
            var refusal = Assert.Throws<WorkingDirectoryException>(() => WorkingDirectory.Open(image, Self.Name, new NodeId(9)));
            Assert.Contains("'keva restore' was broken off", refusal.Message, StringComparison.Ordinal);
            Assert.Throws<WorkingDirectoryException>(() => WorkingDirectory.OpenExisting(image));

            await RestoreAsync(SampleBackup.Of(SampleBackup.State()), directory: image);
            using var node = await StoppedNode.OpenAsync(image);
            Assert.Equal(SampleBackup.Kept.Length, node.Survivor.CheckpointKeys);
        }
    }

    [Fact]
    public async Task Restoring_a_truncated_backup_leaves_no_files()
    {
        var backup = SampleBackup.Of(SampleBackup.State());
        await Assert.ThrowsAsync<BackupException>(() => RestoreAsync(backup[..^1]));
        Assert.False(Directory.Exists(DirectoryPath));

        Directory.CreateDirectory(DirectoryPath);
        await Assert.ThrowsAsync<BackupException>(() => RestoreAsync(backup[..^1]));
        Assert.Empty(Directory.GetFileSystemEntries(DirectoryPath));
    }

    [Fact]
    public async Task A_restore_refuses_a_non_empty_directory()
    {
        Directory.CreateDirectory(DirectoryPath);
        File.WriteAllText(Path.Combine(DirectoryPath, "letter.txt"), "dear");
        var refusal = await Assert.ThrowsAsync<WorkingDirectoryException>(() => RestoreAsync(SampleBackup.Of(SampleBackup.State())));

        Assert.Contains("it contains 'letter.txt'", refusal.Message, StringComparison.Ordinal);
        Assert.Single(Directory.GetFileSystemEntries(DirectoryPath));
    }

    [Theory]
    [InlineData("a/1 b/1 rule rule a/1 b/1")]
    [InlineData("a/1 rule rule a/1", "b/")]
    public async Task A_restore_keeps_the_versions_of_its_keys(string expected, params string[] without)
    {
        var replica = new StoreReplica();
        foreach (var prefix in new[] { "a/", "b/" })
        {
            replica.Apply(new VersionCommand.Keep(new VersionRule(prefix, 10, VersionRule.MinBudget)).ToTransaction().Encode(default));
            replica.Set(prefix + "1", "v");
        }

        // Only a backup with versions has the second format.
        var backup = SampleBackup.Of(replica.Machine);
        Assert.Equal((1, 2), (SampleBackup.Of(SampleBackup.State())[BackupFormat.Magic.Length], backup[BackupFormat.Magic.Length]));
        using var reader = new BackupReader(new MemoryStream(backup), "the backup");
        var restore = new ClusterRestore(reader, await reader.BeginAsync(default), Self) { Without = without };

        await restore.RunAsync(DirectoryPath, progress: null, default);

        var keys = (await LoadAsync()).From(default).Select(record => VersionKeys.SubjectOf(record.Key.Span).ToArray());
        Assert.Equal(expected, string.Join(' ', keys.Select(key => SystemKeys.Contains(key) ? "rule" : Encoding.UTF8.GetString(key))));
    }

    private async Task RestoreAsync(byte[] backup, Action? stepDone = null, string? directory = null, string[]? without = null)
    {
        using var reader = new BackupReader(new MemoryStream(backup), "the backup");
        var restore = new ClusterRestore(reader, await reader.BeginAsync(default), Self) { Without = without ?? [] };
        await restore.RunAsync(directory ?? DirectoryPath, stepDone, default);
    }

    private string CopyOf(string directory, string name)
    {
        var copy = Directory.CreateDirectory(parent.File(name)).FullName;
        foreach (var file in Directory.GetFiles(directory)
            .Where(file => !Path.GetFileName(file).StartsWith("lock", StringComparison.Ordinal)))
        {
            File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        }

        return copy;
    }

    private async Task<StateMachine> LoadAsync()
    {
        using var checkpoints = SqliteCheckpointStore.Open(Path.Combine(DirectoryPath, "checkpoint.db"));
        var loaded = new TaskCompletionSource<object>(TaskCreationOptions.RunContinuationsAsynchronously);
        checkpoints.Load(new CheckpointLoader(loaded.SetResult));
        return Assert.IsType<CheckpointLoaded>(await loaded.Task).State;
    }
}
