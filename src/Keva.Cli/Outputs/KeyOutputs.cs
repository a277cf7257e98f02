using System.Text.Json.Serialization;
using Keva.Client.Operations;

namespace Keva.Cli.Outputs;

// What the commands for keys print with --format json.

/// <summary><c>keva kv get</c>.</summary>
/// <param name="Value">The value as text, so that <c>jq .value</c> prints it; null if the value is not text.</param>
internal sealed record ValueOutput(
    string Key, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Value, byte[] Value64, long Revision);

/// <summary><c>keva kv set</c> and <c>keva kv delete</c>.</summary>
internal sealed record WriteOutput(string Key, long Revision);

/// <summary>The new value of a counter.</summary>
internal sealed record CounterOutput(string Key, string Value, long Revision);

/// <summary><c>keva kv delete --prefix</c>.</summary>
internal sealed record PrefixDeletionOutput(string Prefix, int Deleted, long Revision);

/// <summary>A key of <c>keva kv list</c>.</summary>
internal sealed record ListedKeyOutput(
    string Key,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Value,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] ReadOnlyMemory<byte>? Value64,
    long Revision,
    long Created,
    long Version,
    long Size,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] long? Ttl,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] bool? Session);

/// <summary>A line of <c>keva kv watch</c>.</summary>
internal sealed record KeyChangeOutput(string Change, string Key, string? Value, ReadOnlyMemory<byte>? Value64, long Revision);

/// <summary>A version of <c>keva kv history</c>.</summary>
/// <param name="Author">Empty for a client without a token; null if the author is unknown.</param>
/// <param name="Value64">Null after a deletion or an expiry, and if the value was too large to keep.</param>
internal sealed record VersionOutput(
    string Key, long Revision, string Change, DateTime? Time, string? Author, string? Value, byte[]? Value64);

/// <summary><c>keva kv history</c>.</summary>
internal sealed record HistoryOutput(IReadOnlyList<VersionOutput> Versions, bool More);

/// <summary><c>keva kv revert</c>.</summary>
internal sealed record RevertOutput(string Key, long Revision, long To, bool Deleted);

/// <summary><c>keva kv versions list</c>.</summary>
internal sealed record VersionRulesOutput(IReadOnlyList<KevaVersionRule> Rules);

/// <summary><c>keva import</c>.</summary>
internal sealed record ImportOutput(long Found, long Imported, long Existing, long Refused, long Expired, bool DryRun);

/// <summary><c>keva backup</c>, and the check of a backup.</summary>
internal sealed record BackupOutput(
    string File,
    string Cluster,
    string ClusterId,
    string Node,
    DateTime Time,
    long Revision,
    long Keys,
    long Bytes,
    IEnumerable<string> Spaces,
    IEnumerable<string> MissingSpaces,
    int Parts,
    IEnumerable<string> MissingParts);
