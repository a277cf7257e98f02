using System.Text.Json;
using System.Text.Json.Serialization;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Recovery.Replicas;

namespace Keva.Node.Recovery.Unattended;

/// <summary>The content of the file <c>recovery-step</c>. Every release since 1.2 has written this format, and reads it.</summary>
/// <param name="Action">The kind of step.</param>
/// <param name="Cluster">The id of the lost cluster, or of the cluster to join.</param>
internal sealed record StepFile(string Action, string Cluster, GroupTable? Table = null)
{
    public static byte[] Encode(RepairStep.InDirectory step)
    {
        StepFile file = step switch
        {
            RepairStep.Recover recover => new("Repair", recover.Lost),
            RepairStep.RestoreMain restore => new("RestoreMain", restore.Lost, restore.Table),
            RepairStep.RestoreAll restore => new(restore.Backup is null ? "StartEmpty" : "Restore", restore.Lost),
            RepairStep.Adopt adopt => new("Join", adopt.ClusterId!),
            RepairStep.SetAside aside => new("SetAside", aside.Cluster),
        };
        return JsonSerializer.SerializeToUtf8Bytes(file, StepJson.Default.StepFile);
    }

    /// <param name="node">The node that has the file.</param>
    /// <exception cref="ClusterRecoveryException">The bytes are no step that this release knows.</exception>
    public static RepairStep.InDirectory Decode(ReadOnlySpan<byte> bytes, NodeDirectory node)
    {
        StepFile? file;
        try
        {
            file = JsonSerializer.Deserialize(bytes, StepJson.Default.StepFile);
        }
        catch (JsonException exception)
        {
            throw Refuse(exception.Message);
        }

        if (file is not { Cluster.Length: 16 } || !file.Cluster.All(char.IsAsciiHexDigit))
        {
            throw Refuse("it names no cluster");
        }

        var backups = new BackupName($"the backups of {node.Name}", file.Cluster);
        return file.Action switch
        {
            "Repair" => new RepairStep.Recover(node, file.Cluster),
            "RestoreMain" when file.Table is { IsWhole: true } table =>
                new RepairStep.RestoreMain(node, file.Cluster, backups) { Table = table },
            "Restore" => new RepairStep.RestoreAll(node, file.Cluster, backups),
            "StartEmpty" => new RepairStep.RestoreAll(node, file.Cluster, Backup: null),
            "Join" when file.Cluster is not "0000000000000000" => new RepairStep.Adopt(node, file.Cluster),
            "SetAside" => new RepairStep.SetAside(node, file.Cluster),
            _ => throw Refuse($"its step '{file.Action}' is unknown or incomplete"),
        };
    }

    private static ClusterRecoveryException Refuse(string problem) => new(
        $"the file recovery-step cannot be used ({problem}), and nothing was changed. Start the release that has written the file. "
        + "Or copy the directory to a safe place, delete the file, and run keva cluster repair");
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    GenerationMode = JsonSourceGenerationMode.Metadata,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(StepFile))]
internal sealed partial class StepJson : JsonSerializerContext;
