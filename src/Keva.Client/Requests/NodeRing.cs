using Keva.Client.Telemetry;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Client.Requests;

/// <summary>The nodes that the client knows. All requests go to one node until that node fails, and then to the next node.</summary>
/// <param name="given">The nodes that the application has named.</param>
internal sealed class NodeRing(IReadOnlyList<Uri> given)
{
    private RingState state = new([.. given], 0);

    /// <summary>Logs which nodes answer and which do not.</summary>
    public FailoverLog Log { get; init; } = new(NullLogger.Instance);

    public int Count => Volatile.Read(ref state).Nodes.Length;

    public IReadOnlyList<Uri> All => Volatile.Read(ref state).Nodes;

    public bool WasGivenHttps => given.Any(node => node.Scheme == Uri.UriSchemeHttps);

    /// <summary>The node that gets the next request.</summary>
    public Uri Current => Volatile.Read(ref state).Node;

    /// <summary>Switches from a failed node to the next node, unless another request has already done that.</summary>
    public void FailOver(Uri failed)
    {
        var now = Volatile.Read(ref state);
        if (ReferenceEquals(now.Node, failed))
        {
            _ = Interlocked.CompareExchange(ref state, now with { Index = (now.Index + 1) % now.Nodes.Length }, now);
        }
    }

    /// <summary>Switches from a failed node to a node that is known to be ready, unless the client has left the failed node.</summary>
    public void FailOver(Uri failed, Uri ready)
    {
        var now = Volatile.Read(ref state);
        if (now.Node == failed && Array.IndexOf(now.Nodes, ready) is >= 0 and var index)
        {
            _ = Interlocked.CompareExchange(ref state, now with { Index = index }, now);
        }
    }

    /// <summary>
    /// Adds other members of the cluster. In the ring, they come after the nodes that the application has configured.
    /// </summary>
    public void AddMembers(IEnumerable<Uri> members)
    {
        Uri[] nodes = [.. given, .. members.Except(given)];
        RingState now;
        RingState next;
        do
        {
            now = Volatile.Read(ref state);

            // Requests that are in flight compare nodes by reference, so keep the same Uri object for the current node.
            var at = Array.IndexOf(nodes, now.Node);
            next = at < 0
                ? new RingState([.. nodes, now.Node], nodes.Length)
                : new RingState([.. nodes[..at], now.Node, .. nodes[(at + 1)..]], at);
        }
        while (Interlocked.CompareExchange(ref state, next, now) != now);
    }

    private sealed record RingState(Uri[] Nodes, int Index)
    {
        public Uri Node => Nodes[Index];
    }
}
