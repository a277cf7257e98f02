using Keva.Client.Telemetry;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Client.Requests;

/// <summary>The nodes that the client knows. All requests go to one node until that node fails, and then to the next node.</summary>
/// <param name="given">The nodes that the application has named.</param>
internal sealed class NodeRing(IReadOnlyList<Uri> given)
{
    private Place place = new([.. given], 0);

    /// <summary>Logs which nodes answer and which do not.</summary>
    public FailoverLog Log { get; init; } = new(NullLogger.Instance);

    public int Count => Volatile.Read(ref place).Nodes.Length;

    public IReadOnlyList<Uri> All => Volatile.Read(ref place).Nodes;

    public bool WasGivenHttps => given.Any(node => node.Scheme == Uri.UriSchemeHttps);

    /// <summary>The node that gets the next request.</summary>
    public Uri Current => Volatile.Read(ref place).Node;

    /// <summary>Switches from a failed node to the next node, unless another request has already done that.</summary>
    public void PassOver(Uri failed)
    {
        var now = Volatile.Read(ref place);
        if (ReferenceEquals(now.Node, failed))
        {
            _ = Interlocked.CompareExchange(ref place, now with { At = (now.At + 1) % now.Nodes.Length }, now);
        }
    }

    /// <summary>
    /// Adds other members of the cluster. In the ring, they come after the nodes that the application has configured.
    /// </summary>
    public void Learn(IEnumerable<Uri> members)
    {
        Uri[] nodes = [.. given, .. members.Except(given)];
        Place now;
        Place next;
        do
        {
            now = Volatile.Read(ref place);

            // Requests that are in flight compare nodes by reference, so keep the same Uri object for the current node.
            var at = Array.IndexOf(nodes, now.Node);
            next = at < 0 ? new Place([.. nodes, now.Node], nodes.Length) : new Place([.. nodes[..at], now.Node, .. nodes[(at + 1)..]], at);
        }
        while (Interlocked.CompareExchange(ref place, next, now) != now);
    }

    private sealed record Place(Uri[] Nodes, int At)
    {
        public Uri Node => Nodes[At];
    }
}
