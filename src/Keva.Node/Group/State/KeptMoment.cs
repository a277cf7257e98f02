using Keva.Store;

namespace Keva.Node.Group.State;

/// <summary>Asks a replica to begin or renew the moment of the keys with the prefix at the revision. There is no answer.</summary>
/// <param name="After">The list has read a page that begins after this key.</param>
/// <param name="IsFinished">Whether that page was the last one.</param>
internal sealed record KeepMoment(ReadOnlyMemory<byte> Prefix, long Revision, ReadOnlyMemory<byte> After, bool IsFinished = false);

/// <summary>The keys with one prefix at one revision, which a replica keeps for the later pages of a list.</summary>
internal sealed class KeptMoment(byte[] prefix, long revision)
{
    public byte[] Prefix => prefix;

    public long Revision => revision;

    /// <summary>Whether lists may use the moment. If not, it belongs to one scan.</summary>
    public bool IsShared { get; init; }

    /// <summary>The keys before this one were given up, because memory was short.</summary>
    public byte[] Start { get; set; } = [];

    /// <summary>Where the latest page began. The client may ask for that page again.</summary>
    public byte[] Position { get; set; } = [];

    /// <summary>Whether the list has got beyond the first keys of its prefix.</summary>
    public bool IsContinued => Position.Length > 0;

    /// <inheritdoc cref="KeepMoment.IsFinished"/>
    public bool IsFinished { get; set; }

    public TimeSpan UsedAt { get; set; }

    /// <summary>Whether keys have arrived that another group may have changed after the revision. That group has their records.</summary>
    public bool HasArrivals { get; set; }

    public bool IsDropped { get; set; }

    /// <summary>The size of the records that the present pass of the sweep has kept for this moment.</summary>
    public long SweptBytes { get; set; }

    public bool Covers(ReadOnlySpan<byte> key) => key.StartsWith(prefix) && Reaches(key);

    public bool Reaches(ReadOnlySpan<byte> after) => after.SequenceCompareTo(Start) >= 0;

    public bool Overlaps(KeyInterval keys) => !keys.Intersect(KeyInterval.ForPrefix(prefix)).IsEmpty;
}
