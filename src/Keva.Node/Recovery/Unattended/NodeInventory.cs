using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Serialization;
using Keva.Api;
using Keva.Node.Backups.Files;
using Keva.Node.Configuration;
using Keva.Node.Recovery.Repairs;

namespace Keva.Node.Recovery.Unattended;

/// <param name="At">The time of the newest backup, in seconds since 1970.</param>
internal sealed record SavedCluster(string Id, long At);

/// <summary>
/// What a node has, and what it wants. This is all that the nodes tell each other about a loss. The <see cref="LossJudge"/> reads in the
/// inventories whether a cluster is lost, and the <see cref="RepairPlanner"/> chooses the sources among them.
/// </summary>
/// <param name="Desired">The desired state, as the node has last read it.</param>
internal sealed record NodeInventory(ReplicasModel Replicas, DesiredState Desired)
{
    // Ten times the inventory of a node with the greatest number of spaces.
    private const int MaxBytes = 16 << 20;

    /// <summary>Whether the replicas include those of spaces and parts. A node reads these only for an ordered recovery.</summary>
    public bool IsComplete { get; init; }

    public bool HasLeader { get; init; }

    /// <summary>Whether the node has tried to join its cluster, and has no data of it yet.</summary>
    public bool IsBlank { get; init; }

    /// <summary>The latest clusters that have keys in the node's backups.</summary>
    public required IReadOnlyList<SavedCluster> Saved { get; init; }

    /// <summary>The newest state of the lost cluster in the node's backups; null if they have none.</summary>
    public BackupDescription? Backup { get; init; }

    /// <summary>Whether the node has the memory for all keys of <see cref="Backup"/>.</summary>
    public bool BackupFits { get; init; }

    /// <summary>Whether the node's backups may have had a later state, which cannot be read.</summary>
    public bool HasProblem { get; init; }

    /// <summary>The table in the node's <see cref="Log"/>, if the inventory is complete and the node has no leader.</summary>
    public GroupTable? Table { get; init; }

    /// <summary>The node that should found the successor, in this node's opinion.</summary>
    public string? Vote { get; init; }

    [JsonIgnore]
    public string Name => Replicas.Node;

    /// <summary>The node's replica of group 0; null if the node has no data of any cluster, or is in quarantine.</summary>
    [JsonIgnore]
    public ReplicaModel? Log => Replicas is { ClusterId: not null, Quarantine: null, Groups: [var main, ..] } ? main.Replica : null;

    /// <summary>Returns null if the bytes are no inventory.</summary>
    public static NodeInventory? Decode(byte[] bytes)
    {
        try
        {
            using var packed = new ZLibStream(new MemoryStream(bytes), CompressionMode.Decompress);
            using var json = new MemoryStream();
            var buffer = new byte[4096];
            for (var count = packed.Read(buffer); count > 0 && json.Length <= MaxBytes; count = packed.Read(buffer))
            {
                json.Write(buffer, 0, count);
            }

            var inventory = JsonSerializer.Deserialize(json.GetBuffer().AsSpan(0, (int)json.Length), InventoryJson.Default.NodeInventory);
            return inventory?.IsValid() == true ? inventory : null;
        }
        catch (Exception exception) when (exception is JsonException or InvalidDataException or IOException)
        {
            return null;
        }
    }

    public byte[] Encode()
    {
        using var bytes = new MemoryStream();
        using (var packed = new ZLibStream(bytes, CompressionLevel.Optimal))
        {
            JsonSerializer.Serialize(packed, this, InventoryJson.Default.NodeInventory);
        }

        return bytes.ToArray();
    }

    /// <summary>Returns null if the node has no backup.</summary>
    public BackupInventory? DescribeBackup() => Backup is null
        ? null
        : new BackupInventory(Backup, new Dictionary<string, long>(StringComparer.Ordinal))
        {
            Place = Replicas.Node,
            IsOnNode = true,
            IsPreferred = Desired.Source == Replicas.Node,
        };

    // The serializer does not check the elements of lists.
    private bool IsValid()
    {
        var hasGroups = Replicas.Groups is [_, ..] && Replicas.Groups.All(group => group is not null && HasVoters(group.Replica));
        if (!hasGroups || Replicas.Members.Any(member => member is null) || Saved.Any(saved => saved is null))
        {
            return false;
        }

        var needsTable = IsComplete && !HasLeader && Log is not null;
        var hasTable = Table?.IsWhole ?? !needsTable;
        return hasTable && (Backup is null || BackupDescription.Decode(Backup.Encode()) is not null);

        static bool HasVoters(ReplicaModel? replica) => replica is null || replica.Voters.All(set => set is not null);
    }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    GenerationMode = JsonSourceGenerationMode.Metadata,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(NodeInventory))]
internal sealed partial class InventoryJson : JsonSerializerContext;
