using System.Text.Json;
using System.Text.Json.Serialization;
using Keva.Api;
using Keva.Node.Configuration;

namespace Keva.Node.Recovery.Unattended;

/// <summary>What a node has after a loss. Nodes exchange these reports through gossip, so a report must stay below 900 bytes.</summary>
/// <param name="Node">The node's id.</param>
/// <param name="Desired">The desired state, as this node has last read it.</param>
/// <param name="Saved">The latest clusters that have keys in the node's backups.</param>
internal sealed record LossReport(string Node, DesiredState Desired, IReadOnlyList<SavedCluster> Saved)
{
    public const int MaxBytes = GossipBoard.MaxNoteBytes;

    // Leaves room for the fields of a later release.
    private const int MaxReadBytes = 2 * MaxBytes;

    /// <summary>Null if the node has no data of any cluster, or is in quarantine.</summary>
    public SurvivingLog? Log { get; init; }

    /// <summary>The cluster that a node without data has tried to join; null for any other node.</summary>
    public string? Joins { get; init; }

    /// <summary>Nodes of 1.3.0 wait for the <see cref="NodeInventory"/> of a node only if its report has this field.</summary>
    public bool Shares { get; } = true;

    /// <summary>The newest state of the lost cluster in the node's backups; null if they have none.</summary>
    public SavedOffer? Offer { get; init; }

    /// <summary>Whether the node cannot use some of its backups. The node logs the reason.</summary>
    public bool HasProblem { get; init; }

    /// <summary>The node that should act, in this node's opinion.</summary>
    public string? Vote { get; init; }

    /// <summary>Returns null if the bytes are no report.</summary>
    public static LossReport? Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > MaxReadBytes)
        {
            return null;
        }

        try
        {
            var report = JsonSerializer.Deserialize(bytes, RecoveryJson.Default.LossReport);
            var isValid = report is not null && report.Saved.All(saved => saved is not null);
            return isValid ? report : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, RecoveryJson.Default.LossReport);
}

/// <summary>A node's log of group 0.</summary>
/// <param name="HasMajority">Whether the nodes that still have such a log are a majority of this log's voters.</param>
/// <param name="SilentVoter">One of these voters that has not reported, and so may have a newer log. Null if all have reported.</param>
internal sealed record SurvivingLog(string Cluster, LogEntryModel Last, bool HasMajority, string? SilentVoter = null);

/// <param name="At">The time of the newest backup, in seconds since 1970.</param>
internal sealed record SavedCluster(string Id, long At);

/// <param name="Last">The last entry of group 0 that the state certainly includes.</param>
/// <param name="Fits">Whether the node has the memory for all keys.</param>
internal sealed record SavedOffer(long Revision, LogEntryModel Last, bool Fits);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    GenerationMode = JsonSourceGenerationMode.Metadata,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true,
    UseStringEnumConverter = true)]
[JsonSerializable(typeof(LossReport))]
[JsonSerializable(typeof(RecoveryStep))]
internal sealed partial class RecoveryJson : JsonSerializerContext;
