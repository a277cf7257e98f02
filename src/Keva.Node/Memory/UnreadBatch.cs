using Keva.Node.Contracts;
using Keva.Node.Watching;

namespace Keva.Node.Memory;

/// <summary>A batch of changes in the <see cref="WatchBacklog"/>, with its encodings. It changes only within the backlog's lock.</summary>
internal sealed class UnreadBatch(KeyChanges batch)
{
    private volatile (EventFormat Format, byte[] Bytes)[] encodings = [];

    public KeyChanges Batch => batch;

    /// <summary>How many watchers have not finished reading the batch.</summary>
    public int Readers { get; set; }

    public int EncodedBytes { get; private set; }

    /// <summary>Needs no lock.</summary>
    public byte[]? Find(EventFormat format)
    {
        foreach (var encoding in encodings)
        {
            if (encoding.Format == format)
            {
                return encoding.Bytes;
            }
        }

        return null;
    }

    public void Add(EventFormat format, byte[] bytes)
    {
        encodings = [.. encodings, (format, bytes)];
        EncodedBytes += bytes.Length;
    }
}
