using System.Collections.Immutable;
using Keva.Journal.Checkpoints;

namespace Keva.Simulator.Disks;

/// <summary>
/// The simulated disk behind a <see cref="SimulatedCheckpointStore"/>. It contains the last checkpoint that was written, and tests can make
/// it fail. The disk survives a simulated crash of the store.
/// </summary>
internal sealed class SimulatedCheckpointDisk
{
    public static readonly ImmutableSortedDictionary<ReadOnlyMemory<byte>, CheckpointRecord> NoRecords =
        ImmutableSortedDictionary.Create<ReadOnlyMemory<byte>, CheckpointRecord>(KeyOrder.Instance);

    /// <summary>Whether the disk is full. While it is, every write fails.</summary>
    public bool IsFull { get; set; }

    /// <summary>Whether the next write fails permanently.</summary>
    public bool IsFailing { get; set; }

    /// <summary>The shortest time that an operation takes.</summary>
    public TimeSpan MinimumLatency { get; set; } = TimeSpan.FromMicroseconds(200);

    /// <summary>The longest time that an operation takes.</summary>
    public TimeSpan MaximumLatency { get; set; } = TimeSpan.FromMilliseconds(10);

    /// <summary>Whether the last checkpoint is damaged, so that the next load refuses it.</summary>
    public bool IsDamaged { get; set; }

    /// <summary>Describes the state in the checkpoint; null if nothing was ever written.</summary>
    public CheckpointMetadata? Metadata { get; set; }

    /// <summary>How many records the last checkpoint has.</summary>
    public int RecordCount => Records.Count;

    public ImmutableSortedDictionary<ReadOnlyMemory<byte>, CheckpointRecord> Records { get; set; } = NoRecords;

    /// <summary>Deletes everything, as if the disk had been replaced.</summary>
    public void Wipe()
    {
        Records = NoRecords;
        Metadata = null;
        IsDamaged = false;
    }

    /// <summary>Orders keys by their bytes.</summary>
    private sealed class KeyOrder : IComparer<ReadOnlyMemory<byte>>
    {
        public static readonly KeyOrder Instance = new();

        public int Compare(ReadOnlyMemory<byte> left, ReadOnlyMemory<byte> right) => left.Span.SequenceCompareTo(right.Span);
    }
}
