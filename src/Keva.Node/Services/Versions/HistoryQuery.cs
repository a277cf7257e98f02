using Keva.Node.Gateway;
using Keva.Store.Versions;

namespace Keva.Node.Services.Versions;

/// <summary>Asks for the versions of one key, or of all keys with a prefix.</summary>
internal sealed record HistoryQuery(ReadOnlyMemory<byte> Key, bool IsPrefix)
{
    public const int DefaultLimit = 100;

    /// <summary>As <see cref="Revision"/>: the version to which a revert returns.</summary>
    public const long Previous = -1;

    public int Limit { get; init; } = DefaultLimit;

    /// <summary>The page begins after the version with this revision and key; null for the first page.</summary>
    public KeyVersion? After { get; init; }

    /// <summary>For one key: only the version with this revision; 0 for all.</summary>
    public long Revision { get; init; }

    /// <summary>Only the last version of each key, and only if that is a deletion or an expiry.</summary>
    public bool OnlyDeleted { get; init; }

    public ReadConsistency Consistency { get; init; }
}

/// <summary>Versions, the newest first. Those of one revision are in the order of their keys.</summary>
internal sealed record HistoryPage(KevaFailure? Error)
{
    public IReadOnlyList<KeyVersion> Versions { get; init; } = [];

    public bool HasMore { get; init; }

    /// <summary>The store's revision. No version is newer.</summary>
    public long StoreRevision { get; init; }

    /// <summary>For one key: the revision of its present value; 0 if the key does not exist.</summary>
    public long Current { get; init; }

    /// <summary>For one key: the revision to which a revert returns; null if no earlier version is kept.</summary>
    public long? Previous { get; init; }

    /// <summary>For one key that does not exist: the revision of its deletion or expiry, if that version is kept.</summary>
    public long? DeletedAt { get; init; }
}
