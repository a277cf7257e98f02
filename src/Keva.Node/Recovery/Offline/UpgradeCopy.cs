using System.Globalization;
using System.Text;
using Keva.Journal.Directories;
using Keva.Journal.Sqlite;
using Keva.Journal.Storage;
using Keva.Node.Base;
using Keva.Node.Base.Text;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Store.Commands;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Recovery.Offline;

/// <summary>
/// The way back for a cluster below <see cref="CommandVersions.Floor"/>. Such a cluster raises its version by itself, and its old release
/// may be unable to read it afterwards. So before a start or a recovery changes the files, they are copied into a folder beside them.
/// </summary>
internal sealed class UpgradeCopy(WorkingDirectory directory)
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

    /// <summary>Makes the copy if a starting node needs one, and waits while the disk lacks the room.</summary>
    /// <exception cref="IOException">The node's files cannot be read, or the copy cannot be written.</exception>
    public async Task KeepBeforeStartAsync(ILogger logger, TimeProvider clock, CancellationToken cancellation)
    {
        if (!MayBeOld() || await ReadPositionAsync() is not { } position)
        {
            return;
        }

        var shortage = Keep(position, cancellation);
        if (shortage is not null)
        {
            NodeLog.UpgradeCopyLacksRoom(logger, target, SizeText.Format(shortage.Needed), SizeText.Format(shortage.Free));
        }

        while (shortage is not null)
        {
            await Task.Delay(RetryInterval, clock, cancellation);
            shortage = Keep(position, cancellation);
        }

        NodeLog.UpgradeCopyKept(logger, CommandVersions.Floor, target);
    }

    /// <summary>Makes the copy if a node that is about to be recovered needs one.</summary>
    /// <param name="log">The log of group 0.</param>
    /// <exception cref="IOException">The disk lacks the room, or the copy cannot be written.</exception>
    public void KeepBeforeRecovery(RecoveredLog log)
    {
        if (!MayBeOld() || PositionOf(log) is not { } position)
        {
            return;
        }

        var shortage = Keep(position, CancellationToken.None);
        if (shortage is not null)
        {
            throw new IOException(
                $"the data is from an older release, so its files must first be copied to {target}. That needs "
                + $"{SizeText.Format(shortage.Needed)}, but only {SizeText.Format(shortage.Free)} is free. Make room, and try again");
        }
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

    /// <summary>Where the log ends. Null if the log has reached the floor, or is empty, as on a survivor that must join anew.</summary>
    private static LogIndex? PositionOf(RecoveredLog log)
    {
        if (HasFloor(log.StartConfiguration) || log.Entries.Any(entry => entry.Kind == EntryKind.Configuration && HasFloor(entry.Payload)))
        {
            return null;
        }

        if (log.Start.Index == LogIndex.Zero && log.Entries.Count == 0)
        {
            return null;
        }

        // Before the raise, a leader of this release appends only the empty entry of its term.
        var emptyAtEnd = log.Entries.Reverse().TakeWhile(entry => entry.Kind == EntryKind.NoOperation).Count();
        return new LogIndex(log.Start.Index.Value + log.Entries.Count - emptyAtEnd);
    }

    /// <summary>Whether an older release has written the directory, and only its log could show that it has reached the floor.</summary>
    private bool MayBeOld()
    {
        // Only releases from 2.0 on create directories that are closed by default.
        var identity = directory.Identity;
        if (!identity.IsFormed || identity.IsClosedByDefault || HasFloor(identity.FirstConfiguration))
        {
            return false;
        }

        if (new FileInfo(directory.CheckpointPath) is not { Exists: true, Length: > 0 })
        {
            return true;
        }

        using var checkpoint = CheckpointFile.OpenSnapshot(directory.CheckpointPath);
        return !HasFloor(checkpoint.ReadMetadata()?.Metadata.Configuration);
    }

    private async Task<LogIndex?> ReadPositionAsync()
    {
        // Only an actor system can read the SQL journal. It may contain the raise already, so such a node keeps its first copy for good.
        if (directory.Identity.Journal == JournalKind.Sql)
        {
            return LogIndex.Zero;
        }

        using var journal = new StoppedJournal(directory.JournalPath, StoppedJournal.Open);
        return PositionOf(await journal.ReadAsync(GroupId.Zero));
    }

    private IEnumerable<FileInfo> FindFiles() => DataFiles
        .SelectMany(new DirectoryInfo(directory.DirectoryPath).EnumerateFiles)
        .Where(file => !file.Name.EndsWith("-shm", StringComparison.Ordinal) && !file.Name.EndsWith("-reserve", StringComparison.Ordinal));

    /// <summary>Makes the copy and returns null, or says how much room the disk lacks.</summary>
    private Shortage? Keep(LogIndex end, CancellationToken cancellation)
    {
        try
        {
            // An earlier copy is outdated if the old release has written to the log since.
            var position = end.Value.ToString(CultureInfo.InvariantCulture);
            var positionFile = Path.Combine(target, PositionName);
            if (File.Exists(positionFile) && File.ReadAllText(positionFile) == position)
            {
                return null;
            }

            DeleteFolder(Unfinished);
            var needed = FindFiles().Sum(file => file.Length) + SpareBytes;
            var free = DiskSpace.FreeBytesFor(target) ?? long.MaxValue;
            if (free < needed)
            {
                return new Shortage(needed, free);
            }

            Copy(position, cancellation);
            return null;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"cannot copy the older release's files to {target}: {exception.Message}", exception);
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

    private sealed record Shortage(long Needed, long Free);
}
