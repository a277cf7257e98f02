using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Serialization;
using Keva.Api;
using Keva.Node.Backups.Files;
using Keva.Node.Configuration;
using Keva.Node.Recovery.Repairs;

namespace Keva.Node.Recovery.Unattended;

/// <summary>What a node can give to each Raft group. The <see cref="RepairPlanner"/> chooses among the inventories of all nodes.</summary>
/// <param name="Desired">The desired state, as the node has last read it.</param>
internal sealed record NodeInventory(ReplicasModel Replicas, DesiredState Desired)
{
    // Ten times the inventory of a node with the greatest number of spaces.
    private const int MaxBytes = 16 << 20;

    /// <summary>The newest state of the lost cluster in the node's backups; null if they have none.</summary>
    public BackupDescription? Backup { get; init; }

    /// <summary>Whether the node's backups may have had a later state, which cannot be read.</summary>
    public bool HasProblem { get; init; }

    /// <summary>Only while group 0 has no leader: the table in the node's replica.</summary>
    public GroupTable? Table { get; init; }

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
        var hasMembers = Replicas.Members.All(member => member is not null);
        var hasTable = Table is null || (Table.Spaces.All(space => space is not null) && Table.FormerClusters.All(id => id is not null));
        return hasGroups && hasMembers && hasTable && (Backup is null || BackupDescription.Decode(Backup.Encode()) is not null);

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
