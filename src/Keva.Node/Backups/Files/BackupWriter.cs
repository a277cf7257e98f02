using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using Keva.Journal.Checkpoints;
using Keva.Node.Group.Checkpoints;
using Keva.Store;
using Keva.Store.Backups;

namespace Keva.Node.Backups.Files;

/// <summary>Writes a backup, frame by frame. The bytes that a method returns are valid until the next call.</summary>
internal sealed class BackupWriter : IDisposable
{
    private readonly IncrementalHash hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly ArrayBufferWriter<byte> frame = new();
    private bool hasVersions;

    /// <summary>The number of records so far.</summary>
    public long Count { get; private set; }

    public ReadOnlyMemory<byte> Begin(BackupDescription description)
    {
        frame.ResetWrittenCount();
        frame.Write(BackupFormat.Magic);
        hasVersions = description.Versioned is not null;
        BinaryPrimitives.WriteUInt32LittleEndian(frame.GetSpan(sizeof(uint)), hasVersions ? BackupFormat.Latest : BackupFormat.First);
        frame.Advance(sizeof(uint));
        var content = description.Encode();
        WriteHeader(BackupFormat.Description, content.Length);
        frame.Write(content);
        return Hashed();
    }

    /// <summary>
    /// Adds the next records from a checkpoint to the backup. Skips records that are valid only in this cluster, such as the keys of
    /// sessions. Returns no bytes if it skips all records.
    /// </summary>
    /// <exception cref="BackupException">The records have versions, and the description has not announced any.</exception>
    public ReadOnlyMemory<byte> Add(ReadOnlySpan<CheckpointRecord> records)
    {
        frame.ResetWrittenCount();
        var length = 0;
        foreach (ref readonly var kept in records)
        {
            length += BackupRecord.TryOf(CheckpointRecords.View(kept), out var record) ? record.Size : 0;
            if (!hasVersions && SystemKeys.IsOfVersions(record.Key))
            {
                throw new BackupException("a rule for versions was made just as the backup began; try again");
            }
        }

        if (length == 0)
        {
            return default;
        }

        WriteHeader(BackupFormat.Records, length);
        foreach (ref readonly var kept in records)
        {
            if (BackupRecord.TryOf(CheckpointRecords.View(kept), out var record))
            {
                record.Write(frame.GetSpan(record.Size));
                frame.Advance(record.Size);
                Count++;
            }
        }

        return Hashed();
    }

    /// <summary>Adds this many records, which <see cref="BackupRecord.Write"/> has written.</summary>
    public ReadOnlyMemory<byte> AddEncoded(ReadOnlySpan<byte> records, int count)
    {
        frame.ResetWrittenCount();
        WriteHeader(BackupFormat.Records, records.Length);
        frame.Write(records);
        Count += count;
        return Hashed();
    }

    public ReadOnlyMemory<byte> End()
    {
        frame.ResetWrittenCount();
        WriteHeader(BackupFormat.End, BackupFormat.EndSize);
        BinaryPrimitives.WriteInt64LittleEndian(frame.GetSpan(sizeof(long)), Count);
        frame.Advance(sizeof(long));
        hash.AppendData(frame.WrittenSpan);
        frame.Write(hash.GetHashAndReset());
        return frame.WrittenMemory;
    }

    public void Dispose() => hash.Dispose();

    private void WriteHeader(byte kind, int length)
    {
        var header = frame.GetSpan(BackupFormat.FrameHeaderSize);
        header[0] = kind;
        BinaryPrimitives.WriteUInt32LittleEndian(header[1..], (uint)length);
        frame.Advance(BackupFormat.FrameHeaderSize);
    }

    private ReadOnlyMemory<byte> Hashed()
    {
        hash.AppendData(frame.WrittenSpan);
        return frame.WrittenMemory;
    }
}
