using System.Text;
using Keva.Api;
using Keva.Node.Backups.Copies;
using Keva.Node.Backups.Schedule;
using Keva.Node.Backups.Transfer;
using Keva.Tests.Fuzzing.Engine;

namespace Keva.Tests.Fuzzing.Targets;

/// <summary>The names of files that a follower asks a node for, or finds in its own directory.</summary>
internal static class FollowerTargets
{
    private static readonly BackupFilesModel Node = new("a", "00aa", IntervalSeconds: 60, SavesChanges: true, null, null, Files: []);

    public static IEnumerable<FuzzTarget> All() =>
    [
        new FuzzTarget(
            "followed-file-name",
            ReadFile,
            () => ["a-00aa-000017-20261122T031500Z.backup"u8.ToArray(), "a-00aa-000017-9a1b2c3d4e5f6071-000003.changes.new"u8.ToArray()])
        {
            Covers = ["BackupFiles.ReadAsync", "IBackupFiles.ReadAsync", "CopiedFiles.ReadAsync", "BackupCatalog.ReadBackupAsync"],
            Limits = new FuzzLimits { FixedBytes = 2 << 20 },
        },
    ];

    private static FuzzOutcome ReadFile(byte[] input, FuzzMeter meter)
    {
        var name = Encoding.UTF8.GetString(input);
        var disk = new OneEmptyFile(name);
        var files = new BackupFiles(new BackupDirectory(disk, static call => call(), TimeProvider.System), static () => Node);
        using var measured = meter.Measure();
        CopiedFiles.ReadAsync(disk, BackupFiles.OwnerOf(Node), new CopyLimits(1, 1), default).GetAwaiter().GetResult();
        var count = files.ReadAsync(name, offset: 0, new byte[1], default).GetAwaiter().GetResult();
        FuzzCheck.That(disk.Opened.TrueForAll(IsOwn), "only a file with one of Keva's own names is opened");
        return count is null ? FuzzOutcome.Refused("another file") : FuzzOutcome.Accepted;
    }

    private static bool IsOwn(string name) =>
        name.StartsWith("a-00aa-", StringComparison.Ordinal) && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '.');

    private sealed class OneEmptyFile(string only) : IBackupDisk
    {
        public string Path => "backups";

        public List<string> Opened { get; } = [];

        public IReadOnlyList<(string Name, long Bytes)> List(string prefix) => [(only, 0)];

        public Stream OpenRead(string name)
        {
            Opened.Add(name);
            return new MemoryStream();
        }

        public Stream Create(string name) => throw new NotSupportedException();

        public Stream Append(string name, long position) => throw new NotSupportedException();

        public void Sync(Stream file) => throw new NotSupportedException();

        public void SyncName(string name) => throw new NotSupportedException();

        public void Rename(string from, string to) => throw new NotSupportedException();

        public void Delete(string name) => throw new NotSupportedException();

        public long? FindFreeBytes() => null;
    }
}
