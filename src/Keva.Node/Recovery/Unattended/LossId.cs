using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Keva.Node.Recovery.Unattended;

/// <summary>
/// Names the loss of a space or a part in a cluster that keeps running, and so keeps its id. The operator sets <c>recover</c> to this name,
/// which has the form of a cluster's id. One half is a hash of the cluster, and the other half a hash of the loss.
/// </summary>
internal static class LossId
{
    /// <param name="group">The number of a lost Raft group.</param>
    /// <param name="previousOrder">The id in the cluster's last <see cref="RecoveryOrder"/>, so that no name is used twice.</param>
    public static string Of(string cluster, uint group, string? previousOrder) =>
        MarkOf(cluster) + HashOf(string.Create(CultureInfo.InvariantCulture, $"{cluster} {group} {previousOrder}"));

    public static bool IsIn(string cluster, string id) => id.StartsWith(MarkOf(cluster), StringComparison.Ordinal);

    private static string MarkOf(string cluster) => HashOf($"loss {cluster}");

    private static string HashOf(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 4);
}
