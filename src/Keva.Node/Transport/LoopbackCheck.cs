using System.Net;
using System.Net.Sockets;
using Keva.Node.Base.Network;

namespace Keva.Node.Transport;

/// <summary>
/// Detects a common mistake. In many <c>/etc/hosts</c> files, a machine's own name stands for a loopback address. A node that listens on
/// that name cannot be reached from other machines. Then all nodes wait for each other forever.
/// </summary>
internal static class LoopbackCheck
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Checks whether this node listens only on loopback addresses although another node is on a different machine. If so, returns a clause
    /// that describes the problem; otherwise null.
    /// </summary>
    /// <param name="listening">The addresses on which this node listens for other nodes.</param>
    /// <param name="own">This node's address in its settings.</param>
    /// <param name="others">The addresses of other nodes that are listed in the settings.</param>
    public static async Task<string?> ValidateAsync(
        IReadOnlyList<IPEndPoint> listening, HostAndPort own, IEnumerable<HostAndPort> others)
    {
        if (!listening.All(local => IPAddress.IsLoopback(local.Address)))
        {
            return null;
        }

        var elsewhere = await Task.WhenAll(others.Select(async other => await IsRemoteAsync(other.Host) ? other : null));
        return elsewhere.FirstOrDefault(other => other is not null) is { } first
            ? $"no other machine reaches this node, because '{own.Host}' is {listening[0].Address} here, but {first} is on another machine"
            : null;
    }

    private static async Task<bool> IsRemoteAsync(string host)
    {
        if (IPAddress.TryParse(host, out var literal))
        {
            return !IPAddress.IsLoopback(literal);
        }

        try
        {
            using var limit = new CancellationTokenSource(Timeout);
            return !(await Dns.GetHostAddressesAsync(host, limit.Token)).Any(IPAddress.IsLoopback);
        }
        catch (Exception exception) when (exception is SocketException or OperationCanceledException)
        {
            // Ignore the error here: the node reports it when it tries to connect to this name.
            return false;
        }
    }
}
