using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Keva.Node.Contracts;

namespace Keva.Node.Recovery.Unattended;

/// <summary>
/// The id of the cluster that replaces a lost one. Nodes of different clusters learn nothing of each other but these ids. So one half of
/// the id is a hash that names the lost cluster, and says whether its logs continue. The other half is random, so that no id is used twice.
/// </summary>
internal static class SuccessorId
{
    public static ClusterId Create(string lost, bool isRepaired, ulong random) =>
        new(((ulong)MarkOf(lost, isRepaired) << 32) | (uint)random);

    public static bool IsRepaired(string? cluster, string lost) => Has(cluster, MarkOf(lost, isRepaired: true));

    public static bool Follows(string? cluster, string lost) => IsRepaired(cluster, lost) || Has(cluster, MarkOf(lost, isRepaired: false));

    private static bool Has(string? cluster, uint mark) =>
        cluster?.StartsWith(mark.ToString("x8", CultureInfo.InvariantCulture), StringComparison.Ordinal) == true;

    private static uint MarkOf(string lost, bool isRepaired) =>
        BinaryPrimitives.ReadUInt32BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes((isRepaired ? "repair " : "restore ") + lost))) | 1;
}
