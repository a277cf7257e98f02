using System.Text;
using Keva.Node.Contracts;

namespace Keva.Node.Gateway;

/// <summary>A page of keys.</summary>
public sealed record ListOutcome
{
    /// <summary>The error; null if the page was served.</summary>
    public KevaFailure? Error { get; init; }

    public IReadOnlyList<ListedKey> Keys { get => FailedCall.Guard(Error, field); init; } = [];

    /// <summary>The common prefixes into which the delimiter has grouped keys, in order, each with the delimiter at its end.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Prefixes { get => FailedCall.Guard(Error, field); init; } = [];

    /// <summary>The key or prefix after which the next page begins; null if this is the last page.</summary>
    public ReadOnlyMemory<byte>? Next { get => FailedCall.Guard(Error, field); init; }

    /// <summary>The revision of the whole store at the moment of the listing.</summary>
    public long StoreRevision { get => FailedCall.Guard(Error, field); init; }

    /// <summary>The consistency with which the page was served.</summary>
    public ReadConsistency Served { get; init; }

    /// <summary>For a stale listing: time since this node last heard from a leader; null if it never did.</summary>
    public TimeSpan? Age { get; init; }

    /// <summary>The spaces that the page leaves out because of <see cref="KeyRange.SkipsUnavailable"/>.</summary>
    internal IReadOnlyList<string> Skipped { get; init; } = [];

    /// <summary>The answer to <see cref="KeyRange.WithCount"/>; null if the client did not ask.</summary>
    internal long? Count { get; init; }

    /// <summary>The answer to <see cref="KeyRange.KeepsMoment"/>. A list with only one page is not kept.</summary>
    internal bool IsKept { get; init; }

    /// <summary>Between nodes: whether other groups may have further records of the kept moment, because keys have moved since.</summary>
    internal bool LacksMovedKeys { get; init; }

    private bool PrintMembers(StringBuilder builder)
    {
        builder.Append(
            Error is null ? FormattableString.Invariant($"Keys = {Keys.Count}, StoreRevision = {StoreRevision}") : $"Error = {Error}");
        return true;
    }
}

/// <summary>A key on a page.</summary>
public readonly record struct ListedKey
{
    public ReadOnlyMemory<byte> Key { get; init; }

    /// <summary>The value; empty if the values were not requested.</summary>
    public ReadOnlyMemory<byte> Value { get; init; }

    /// <summary>The size of the value in bytes, even if the value was not requested.</summary>
    public int ValueLength { get; init; }

    /// <summary>The revision of the key's last change.</summary>
    public long ModRevision { get; init; }

    /// <summary>The revision at which the key was created.</summary>
    public long CreateRevision { get; init; }

    /// <summary>How often the key was set since its creation, including the write that created it.</summary>
    public long Version { get; init; }

    /// <inheritdoc cref="ReadOutcome.EndsAt"/>
    public DateTimeOffset? EndsAt { get; init; }

    /// <summary>Whether the key is bound to a session, and will be deleted when that session ends.</summary>
    public bool IsOfSession { get; init; }

    /// <summary>The id of that session. It is a secret, and does not travel between nodes.</summary>
    internal UInt128 Session { get; init; }
}
