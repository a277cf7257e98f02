using System.Globalization;
using System.Text;
using Keva.Journal.Directories;
using Keva.Journal.Sqlite;
using Keva.Journal.Storage;
using Keva.Node.Base;
using Keva.Node.Base.Text;
using Keva.Raft;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Store.Commands;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Recovery.Offline;

/// <summary>
/// The way back for a cluster below <see cref="CommandVersions.Floor"/>. Such a cluster raises its version by itself, and its old release
/// may be unable to read it afterwards. So before the node changes any of its files, it copies them into a folder of its working directory.
/// </summary>
internal sealed class UpgradeCopy(WorkingDirectory directory, ILogger logger, TimeProvider clock)
{
    private const string FolderName = "before-upgrade";

    /// <summary>The file in the copy that says where the copied log ends.</summary>
    private const string PositionName = "last-log-index";

    /// <summary>Beside the copy, the node still needs room for its write-ahead log and its reserve.</summary>
    private const long SpareBytes = 64 << 20;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    /// <summary>The files in which releases up to 1.3.0 keep a node's data. The directory may contain other people's files, too.</summary>
    private static readonly string[] DataFiles =
    [
        "journal.db*", "journal-sql.db*", "checkpoint*.db*", WorkingDirectory.SpaceCheckpoints + "*",
        "node.json", "committed", "quarantine", "keyring.json", "tokens-asked", "bootstrap-secret", "bootstrap-again", "recovery-step",
    ];

    private readonly string target = Path.Combine(directory.DirectoryPath, FolderName);

    private string Unfinished => target + ".unfinished";

    /// <summary>Makes the copy if the node needs one, and waits while the disk lacks the room.</summary>
    /// <exception cref="IOException">The node's files cannot be read, or the copy cannot be written.</exception>
    public async Task KeepAsync(CancellationToken cancellation)
    {
        if (await FindEndOfOldLogAsync() is not { } end)
        {
            return;
        }

        // An earlier copy is outdated if the old release has written to the log since.
        var position = end.Value.ToString(CultureInfo.InvariantCulture);
        try
        {
            var positionFile = Path.Combine(target, PositionName);
            if (!File.Exists(positionFile) || await File.ReadAllTextAsync(positionFile, cancellation) != position)
            {
                DeleteFolder(Unfinished);
                await WaitForRoomAsync(cancellation);
                Copy(position, cancellation);
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"cannot copy the older release's files to {target}: {exception.Message}", exception);
        }

        NodeLog.UpgradeCopyKept(logger, CommandVersions.Floor, target);
    }

    private static bool HasFloor(ClusterConfiguration? configuration) => configuration?.CommandVersion >= CommandVersions.Floor;

    private static bool HasFloor(ReadOnlyMemory<byte> encoded) =>
        ClusterConfigurationCodec.TryDecode(encoded.Span, out var configuration) && HasFloor(configuration);

    private static void DeleteFolder(string path)
    {
        if (Directory.Exists(path))
        {
            Directory.Delete(path, recursive: true);
        }
    }

    /// <summary>Returns null unless an older release has written the directory, and has left its cluster below the floor.</summary>
    private async Task<LogIndex?> FindEndOfOldLogAsync()
    {
        // Only releases from 2.0 on create directories that are closed by default.
        var identity = directory.Identity;
        if (!identity.IsFormed || identity.IsClosedByDefault || HasFloor(identity.FirstConfiguration))
        {
            return null;
        }

        if (new FileInfo(directory.CheckpointPath) is { Exists: true, Length: > 0 })
        {
            using var checkpoint = CheckpointFile.OpenSnapshot(directory.CheckpointPath);
            if (HasFloor(checkpoint.ReadMetadata()?.Metadata.Configuration))
            {
                return null;
            }
        }

        // Only an actor system can read the SQL journal. It may contain the raise already, so such a node keeps its first copy for good.
        if (identity.Journal == JournalKind.Sql)
        {
            return LogIndex.Zero;
        }

        using var journal = new StoppedJournal(directory.JournalPath, StoppedJournal.Open);
        var log = await journal.ReadAsync(GroupId.Zero);
        if (HasFloor(log.StartConfiguration) || log.Entries.Any(entry => entry.Kind == EntryKind.Configuration && HasFloor(entry.Payload)))
        {
            return null;
        }

        // Before the raise, a leader of this release appends only the empty entry of its term.
        var emptyAtEnd = log.Entries.Reverse().TakeWhile(entry => entry.Kind == EntryKind.NoOperation).Count();
        return new LogIndex(log.Start.Index.Value + log.Entries.Count - emptyAtEnd);
    }

    private IEnumerable<FileInfo> FindFiles() => DataFiles
        .SelectMany(new DirectoryInfo(directory.DirectoryPath).EnumerateFiles)
        .Where(file => !file.Name.EndsWith("-shm", StringComparison.Ordinal) && !file.Name.EndsWith("-reserve", StringComparison.Ordinal));

    private async Task WaitForRoomAsync(CancellationToken cancellation)
    {
        var needed = FindFiles().Sum(file => file.Length) + SpareBytes;
        var hasLogged = false;
        while (DiskSpace.FreeBytesFor(target) is { } free && free < needed)
        {
            if (!hasLogged)
            {
                NodeLog.UpgradeCopyLacksRoom(logger, target, SizeText.Format(needed), SizeText.Format(free));
                hasLogged = true;
            }

            await Task.Delay(RetryInterval, clock, cancellation);
        }
    }

    private void Copy(string position, CancellationToken cancellation)
    {
        DirectorySync.Create(Unfinished, isPrivate: true);
        foreach (var file in FindFiles())
        {
            cancellation.ThrowIfCancellationRequested();
            var copy = file.CopyTo(Path.Combine(Unfinished, file.Name));
            using var handle = File.OpenHandle(copy.FullName, FileMode.Open, FileAccess.Write);
            FileSync.Flush(handle, copy.FullName);
        }

        AtomicFile.Write(Path.Combine(Unfinished, PositionName), Encoding.ASCII.GetBytes(position));
        DeleteFolder(target);
        Directory.Move(Unfinished, target);
        DirectorySync.Flush(directory.DirectoryPath);
    }
}
