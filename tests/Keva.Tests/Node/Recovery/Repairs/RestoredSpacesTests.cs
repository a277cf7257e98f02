using System.Text;
using Keva.Journal.Checkpoints;
using Keva.Node.Backups.Files;
using Keva.Node.Contracts;
using Keva.Node.Recovery.Offline;
using Keva.Raft;
using Keva.Tests.Journal.Support;
using Keva.Tests.Node.Backups.Files;

namespace Keva.Tests.Node.Recovery.Repairs;

/// <summary>A backup with spaces becomes the directory of a new node.</summary>
public sealed class RestoredSpacesTests : IDisposable
{
    private static readonly RestoredNode Self = new("host1", new NodeId(5), new ClusterId(0xbeef), DateTimeOffset.UnixEpoch.AddYears(56));
    private static readonly string[] Keys = ["a", "b/", "b/1", "b/2", "b0", "d/1", "e/1", "e/2", "f"];

    private readonly TemporaryDirectory parent = new();

    public void Dispose() => parent.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(100)]
    public async Task Keys_are_restored_to_their_spaces_for_any_backup_chunk_size(int recordsInPart)
    {
        var backup = BackupOf(recordsInPart, Listed("b/"), Listed("c/"), Listed("d/"), Listed("e/"), Listed("g/"));

        Assert.Empty((await RestoreAsync(backup)).WaitingSpaces);

        using var node = await StoppedNode.OpenAsync(parent.File("work"));
        Assert.Equal(["b/ 3", "c/ 0", "d/ 1", "e/ 2", "g/ 0"], node.Survivor.Spaces.Select(one => $"{one.Prefix} {one.Replica?.Keys}"));
        using var again = new MemoryStream();
        await node.BackUpAsync(again, Self.Time, default);
        Assert.Equal(await SampleBackup.ReadAsync(backup), await SampleBackup.ReadAsync(again.ToArray()));
    }

    [Fact]
    public async Task A_skipped_or_missing_space_awaits_its_keys_and_the_next_backup_lists_it_as_missing()
    {
        var backup = BackupOf(2, Listed("b/"), Listed("c/") with { IsMissing = true }, Listed("e/"));

        Assert.Equal(["b/", "c/"], (await RestoreAsync(backup, "b/")).WaitingSpaces);

        using var node = await StoppedNode.OpenAsync(parent.File("work"));
        using var again = new MemoryStream();
        await node.BackUpAsync(again, Self.Time, default);
        using var reader = new BackupReader(new MemoryStream(again.ToArray()), "it");
        Assert.Equal(["b/", "c/"], (await reader.BeginAsync(default)).MissingSpaces);
    }

    [Theory]
    [InlineData("b/", "a/")]
    [InlineData("a/", "a/")]
    [InlineData("a/", "a/b/")]
    [InlineData("a/", "b")]
    public Task A_backup_with_an_invalid_list_of_spaces_is_refused(string first, string second) =>
        Assert.ThrowsAsync<BackupException>(() => RestoreAsync(BackupOf(2, Listed(first), Listed(second))));

    private static BackupSpace Listed(string prefix) => new(prefix, Group: 9, LastTerm: 2, LastIndex: 30, IsMissing: false);

    private static byte[] BackupOf(int recordsInPart, params BackupSpace[] spaces) => SampleBackup.Of(
        Keys.Select(key => new CheckpointRecord(Encoding.UTF8.GetBytes(key), "v"u8.ToArray(), 3, 4, 2)),
        SampleBackup.Description with { Spaces = spaces },
        recordsInPart);

    private async Task<ClusterRestore> RestoreAsync(byte[] backup, params string[] without)
    {
        using var reader = new BackupReader(new MemoryStream(backup), "the backup");
        var restore = new ClusterRestore(reader, await reader.BeginAsync(default), Self) { Without = without };
        await restore.RunAsync(parent.File("work"), progress: null, default);
        return restore;
    }
}
