using Keva.Node.Gateway;

namespace Keva.Node.Contracts.Messages;

/// <summary>Asks a member about the files in its own backup directory. The member never passes the request on.</summary>
internal closed record BackupFileRequest;

/// <param name="From">Leaves out the backups with a lower number, and their change files.</param>
internal sealed record ListBackupFiles(long From) : BackupFileRequest;

internal sealed record ReadBackupFile(string Name, long Offset) : BackupFileRequest
{
    /// <summary>The size of the longest answer. A longer chunk would delay Raft's messages on the same connection.</summary>
    public int MaxBytes { get; init; } = 256 << 10;
}

/// <param name="Content">The list as JSON, or the bytes of the file.</param>
internal sealed record BackupFileAnswer(KevaFailure? Error, ReadOnlyMemory<byte> Content = default);
