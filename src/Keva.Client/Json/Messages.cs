using System.Text.Json.Serialization;

namespace Keva.Client.Json;

/// <summary>A value in JSON: as text if it is UTF-8, otherwise in base64.</summary>
internal closed record ValueMessage
{
    [JsonConverter(typeof(TextBytesConverter))]
    public byte[]? Val { get; init; }

    public byte[]? Val64 { get; init; }

    [JsonIgnore]
    public ReadOnlyMemory<byte> Value => Val ?? Val64 ?? ReadOnlyMemory<byte>.Empty;
}

internal sealed record RevisionMessage(long Revision);

internal sealed record DeletedMessage(int Deleted, long Revision);

internal sealed record KeyMessage(string Key, long Revision) : ValueMessage
{
    /// <summary>The exact key, if it is not UTF-8.</summary>
    public byte[]? Key64 { get; init; }

    public long Created { get; init; }

    public long Version { get; init; }

    public int Size { get; init; }

    /// <summary>The time to live in seconds.</summary>
    public long? Ttl { get; init; }

    public bool Session { get; init; }
}

internal sealed record PageMessage(long Revision, IReadOnlyList<KeyMessage> Keys)
{
    public IReadOnlyList<string>? Prefixes { get; init; }

    public string? Next { get; init; }

    public byte[]? Next64 { get; init; }

    public IReadOnlyList<string>? Skipped { get; init; }

    public long? Count { get; init; }

    public bool Kept { get; init; }
}

internal sealed record ConditionMessage(string Key) : ValueMessage
{
    public long? Revision { get; init; }

    public bool? Exists { get; init; }
}

internal sealed record CommandMessage(string Cmd, string Key) : ValueMessage
{
    public string? Ttl { get; init; }
}

internal sealed record TransactionMessage(
    IEnumerable<ConditionMessage> If, IEnumerable<CommandMessage> Then, IEnumerable<CommandMessage> Else);

internal sealed record ResultMessage : ValueMessage
{
    public long Revision { get; init; }

    public long? TtlMs { get; init; }

    public bool Session { get; init; }

    /// <summary>The error of this command; null if it succeeded.</summary>
    public string? Code { get; init; }
}

internal sealed record TransactedMessage(bool Succeeded, long Revision, IReadOnlyList<ResultMessage> Results);

internal sealed record NewSessionMessage(string Ttl);

internal sealed record SessionMessage(string Id);

internal sealed record LockMessage(string Session)
{
    public string? Wait { get; init; }
}

internal sealed record FenceMessage(long Fence);

internal sealed record VersionMessage(string Key, long Revision, string Change) : ValueMessage
{
    public DateTimeOffset? Time { get; init; }

    public string? Author { get; init; }

    public bool TooLarge { get; init; }
}

internal sealed record HistoryMessage(IReadOnlyList<VersionMessage> Versions)
{
    /// <summary>For one key: the revision of its present value; 0 if it does not exist.</summary>
    public long Current { get; init; }

    /// <summary>For one key that does not exist: the revision of its deletion, if that version is kept.</summary>
    public long? Deletion { get; init; }

    public string? Next { get; init; }
}
