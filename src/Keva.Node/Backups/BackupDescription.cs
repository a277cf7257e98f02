using System.Text.Json;
using System.Text.Json.Serialization;
using Keva.Node.Backups;

namespace Keva.Node.Copies;

/// <summary>The description at the beginning of a backup.</summary>
/// <param name="Cluster">The name of the cluster.</param>
/// <param name="ClusterId">The id of the cluster.</param>
/// <param name="Node">The node that wrote the backup.</param>
/// <param name="Time">When the backup was made, by the node's clock, in UTC.</param>
/// <param name="Revision">The store's revision in the backup.</param>
/// <param name="Release">The release of Keva that wrote the backup.</param>
public sealed record BackupDescription(string Cluster, string ClusterId, string Node, DateTime Time, long Revision, string Release)
{
    private static readonly JsonSerializerOptions Json = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    /// <summary>The spaces of the cluster; null if it had none, or if an older release wrote the backup.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<BackupSpace>? Spaces { get; init; }

    /// <summary>The spaces whose keys the backup lacks.</summary>
    internal IEnumerable<string> MissingSpaces => Spaces?.Where(space => space.IsMissing).Select(space => space.Prefix) ?? [];

    internal byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, Json);

    /// <summary>Returns null if the bytes are not a description.</summary>
    internal static BackupDescription? Decode(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return JsonSerializer.Deserialize<BackupDescription>(bytes, Json) is { Revision: >= 0 and <= MaxRevision } description
                && BackupSpace.AreValid(description.Spaces ?? [])
                    ? description
                    : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    // The highest revision that a backup may contain. No real store reaches it, because each change raises the revision by only one. A
    // restore raises the revision further, and this limit keeps that addition from overflowing.
    private const long MaxRevision = long.MaxValue / 4;
}
