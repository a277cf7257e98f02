using System.Buffers.Binary;
using System.Text;
using Keva.Raft;
using Microsoft.Win32.SafeHandles;

namespace Keva.Journal.Storage;

/// <summary>
/// A file next to the journal that stores, for each group, the number of the last event that the journal has acknowledged as durable. If
/// the end of a write-ahead log was cut off, damaged or deleted, SQLite opens the database as if the last transactions had never happened.
/// A comparison with this file reveals the loss.
/// <para>
/// The journal updates this file after each commit without syncing it, so an update costs no more than a copy in memory. The file
/// never names an event that is not durable. Its content survives an exit or a crash of the process. After a power failure it may be some
/// seconds old, and then it cannot reveal the loss of the latest transactions. A wrong checksum in this file, or a failure to write it,
/// does no harm: the journal works as before, but may not detect a loss.
/// </para>
/// Layout, little endian: 16 bytes of header, then for each group
/// <code>group : uint32 | CRC-32C of group and sequence : uint32 | sequence : int64</code>
/// </summary>
internal sealed class TailFile : IDisposable
{
    private const int SlotSize = 16;

    // Allocate the slots for the first groups up front, so that writing them later works even on a full disk.
    private const int InitialSize = 4096;
    private static readonly byte[] Header = Encoding.ASCII.GetBytes("Keva tail  1\r\n\0\0");
    private readonly SafeFileHandle file;
    private readonly string path;
    private readonly Dictionary<GroupId, long> slots = [];
    private readonly SortedDictionary<GroupId, long> acknowledged = [];
    private long nextSlot = Header.Length;

    private TailFile(SafeFileHandle file, string path)
    {
        this.file = file;
        this.path = path;
    }

    /// <summary>For each group, the sequence number of the last event that the journal is known to have acknowledged as durable.</summary>
    public IReadOnlyDictionary<GroupId, long> Acknowledged => acknowledged;

    /// <summary>Opens the file. If it does not exist, creates it and makes it durable.</summary>
    public static TailFile Open(string path)
    {
        var handle = PrivateFile.OpenHandle(path, FileShare.ReadWrite);
        var tail = new TailFile(handle, path);
        try
        {
            tail.Read();
            return tail;
        }
        catch
        {
            tail.Dispose();
            throw;
        }
    }

    public void Acknowledge(GroupId group, long sequence)
    {
        if (!slots.TryGetValue(group, out var offset))
        {
            offset = nextSlot;
            nextSlot += SlotSize;
            slots.Add(group, offset);
        }

        acknowledged[group] = sequence;
        try
        {
            Write(offset, group, sequence);
        }
        catch (IOException)
        {
            // The file keeps its older sequence numbers. That is safe, because those events are durable, too.
        }
    }

    /// <summary>
    /// Removes the group from the file and syncs the file. Call this before deleting the last of the group's events.
    /// </summary>
    /// <exception cref="IOException">The file cannot be written.</exception>
    public void Forget(GroupId group)
    {
        if (acknowledged.Remove(group))
        {
            // A slot with the sequence number 0 counts as empty.
            Write(slots[group], group, sequence: 0);
            FileSync.Flush(file, path);
        }
    }

    private void Write(long offset, GroupId group, long sequence)
    {
        Span<byte> slot = stackalloc byte[SlotSize];
        BinaryPrimitives.WriteUInt32LittleEndian(slot, group.Value);
        BinaryPrimitives.WriteUInt32LittleEndian(slot[4..], Checksum(group, sequence));
        BinaryPrimitives.WriteInt64LittleEndian(slot[8..], sequence);
        RandomAccess.Write(file, slot, offset);
    }

    /// <summary>
    /// Makes the file longer, syncs it, and truncates it to its old length. This tests whether the disk has free space.
    /// Overwriting existing bytes would not reveal a full disk.
    /// </summary>
    /// <exception cref="IOException">The disk refuses the write.</exception>
    public void GrowAndShrink()
    {
        var length = RandomAccess.GetLength(file);
        try
        {
            // If the process ends here, the zeros stay. They do no harm, because they are not valid slots.
            RandomAccess.Write(file, new byte[InitialSize], length);
            FileSync.Flush(file, path);
        }
        finally
        {
            RandomAccess.SetLength(file, length);
        }
    }

    public void Dispose() => file.Dispose();

    private void Read()
    {
        var bytes = new byte[Math.Max(InitialSize, RandomAccess.GetLength(file))];
        var length = RandomAccess.Read(file, bytes, 0);
        if (!bytes.AsSpan(0, Math.Min(length, Header.Length)).SequenceEqual(Header))
        {
            bytes.AsSpan().Clear();
            Header.CopyTo(bytes, 0);
            RandomAccess.Write(file, bytes, 0);
            FileSync.Flush(file, path);
            return;
        }

        for (var offset = Header.Length; offset + SlotSize <= length; offset += SlotSize)
        {
            var slot = bytes.AsSpan(offset, SlotSize);
            var group = new GroupId(BinaryPrimitives.ReadUInt32LittleEndian(slot));
            var sequence = BinaryPrimitives.ReadInt64LittleEndian(slot[8..]);
            if (sequence > 0
                && BinaryPrimitives.ReadUInt32LittleEndian(slot[4..]) == Checksum(group, sequence)
                && slots.TryAdd(group, offset))
            {
                acknowledged[group] = sequence;

                // New groups get slots after the last valid slot. Invalid slots before that slot are not used again.
                nextSlot = offset + SlotSize;
            }
        }
    }

    private static uint Checksum(GroupId group, long sequence)
    {
        var crc = new Crc32C();
        crc.Add(group.Value);
        crc.Add(sequence);
        return crc.Value;
    }
}
