namespace Keva.Cluster.Tests.Harness.Network;

/// <summary>
/// The network of one cluster. Each ordered pair of nodes has a <see cref="NetworkLink"/> that tests can cut. A node sends on the
/// connections that it dialled and only receives on accepted connections. So cutting one link cuts one direction.
/// </summary>
internal sealed class NetworkUnderTest : IAsyncDisposable
{
    private readonly Dictionary<(string From, string To), NetworkLink> links = [];

    public NetworkUnderTest(IReadOnlyList<NodeUnderTest> nodes)
    {
        foreach (var from in nodes)
        {
            foreach (var to in nodes.Where(to => to != from))
            {
                links.Add((from.Name, to.Name), new NetworkLink(to.PeerPort));
            }
        }
    }

    /// <summary>The port at which <paramref name="from"/> reaches <paramref name="to"/>; its own if it is that node itself.</summary>
    public int PortOf(NodeUnderTest to, NodeUnderTest from) => to == from ? to.PeerPort : links[(from.Name, to.Name)].Port;

    /// <summary>Blocks traffic in one direction and leaves the other direction unchanged.</summary>
    public void CutOneWay(NodeUnderTest from, NodeUnderTest to) => links[(from.Name, to.Name)].Cut();

    /// <summary>Blocks all traffic between these nodes and the rest, in both directions.</summary>
    public void Isolate(params NodeUnderTest[] nodes)
    {
        var names = nodes.Select(node => node.Name).ToArray();
        foreach (var ((from, to), link) in links)
        {
            if (names.Contains(from) != names.Contains(to))
            {
                link.Cut();
            }
        }
    }

    /// <summary>Limits the speed at which each other node reaches this node.</summary>
    public void SlowDown(NodeUnderTest node, int bytesPerSecond)
    {
        foreach (var (_, link) in links.Where(link => link.Key.To == node.Name))
        {
            link.BytesPerSecond = bytesPerSecond;
        }
    }

    public void Heal()
    {
        foreach (var link in links.Values)
        {
            link.Heal();
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var link in links.Values)
        {
            await link.DisposeAsync();
        }
    }
}
