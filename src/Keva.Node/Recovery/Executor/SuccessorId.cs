using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Keva.Node.Contracts;

namespace Keva.Node.Recovery.Executor;

/// <summary>How a cluster has replaced a lost one.</summary>
internal enum SuccessorKind
{
    /// <summary>An unattended recovery has begun new logs, with the keys of a backup or without keys.</summary>
    Restored,

    /// <summary>An unattended recovery continues the logs of the spaces and parts, and brings back the lost ones.</summary>
    Repaired,

    /// <summary>A command continues these logs. Its operator may have a better backup than the nodes, so they replace no group.</summary>
    RepairedByHand,
}

/// <summary>
/// The id of the cluster that replaces a lost one. Nodes of different clusters learn nothing of each other but these ids. So one half of
/// the id is a hash of the lost cluster and of the <see cref="SuccessorKind"/>. The other half is random, so that no id is used twice.
/// </summary>
internal static class SuccessorId
{
    public static ClusterId Create(string lost, SuccessorKind kind, ulong random) => new(((ulong)MarkOf(lost, kind) << 32) | (uint)random);

    /// <summary>Returns null unless the cluster has directly replaced the lost one.</summary>
    public static SuccessorKind? KindOf(string? cluster, string lost)
    {
        foreach (var kind in Enum.GetValues<SuccessorKind>())
        {
            if (cluster?.StartsWith(MarkOf(lost, kind).ToString("x8", CultureInfo.InvariantCulture), StringComparison.Ordinal) == true)
            {
                return kind;
            }
        }

        return null;
    }

    public static bool Follows(string? cluster, string lost) => KindOf(cluster, lost) is not null;

    /// <summary>Whether an order has replaced the lost cluster. All nodes had then agreed that this cluster has no majority.</summary>
    public static bool FollowsByOrder(string? cluster, string lost) =>
        KindOf(cluster, lost) is SuccessorKind.Restored or SuccessorKind.Repaired;

    // The ids of existing clusters depend on these words.
    private static uint MarkOf(string lost, SuccessorKind kind)
    {
        var word = kind switch
        {
            SuccessorKind.Restored => "restore",
            SuccessorKind.Repaired => "repair",
            _ => "command",
        };
        return BinaryPrimitives.ReadUInt32BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes($"{word} {lost}"))) | 1;
    }
}
