using System.Buffers;
using Keva.Store.Backups;

namespace Keva.Node.Backups.Files;

/// <summary>Writes a backup into a stream, record by record.</summary>
internal sealed class BackupRecordWriter : IDisposable
{
    private const int FrameBytes = 64 << 10;

    private readonly BackupWriter writer = new();
    private readonly ArrayBufferWriter<byte> records = new();
    private Stream target = Stream.Null;
    private int count;

    /// <summary>How many keys of users were added.</summary>
    public long Keys { get; private set; }

    public long Bytes { get; private set; }

    public void Begin(Stream file, BackupDescription description)
    {
        target = file;
        Write(writer.Begin(description));
    }

    /// <summary>The records must come in the order of their keys. Returns whether the record has filled a frame.</summary>
    public bool Add(BackupRecord record)
    {
        record.Write(records.GetSpan(record.Size));
        records.Advance(record.Size);
        count++;
        Keys += record.IsOfUser ? 1 : 0;
        if (records.WrittenCount < FrameBytes)
        {
            return false;
        }

        Flush();
        return true;
    }

    public void End()
    {
        Flush();
        Write(writer.End());
    }

    public void Dispose() => writer.Dispose();

    private void Flush()
    {
        if (count > 0)
        {
            Write(writer.AddEncoded(records.WrittenSpan, count));
            records.ResetWrittenCount();
            count = 0;
        }
    }

    private void Write(ReadOnlyMemory<byte> bytes)
    {
        target.Write(bytes.Span);
        Bytes += bytes.Length;
    }
}
