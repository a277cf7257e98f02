using System.Net.Sockets;

namespace Keva.Client.Requests;

/// <summary>A connection that reports its end. Handlers replace connections silently, and the next one may reach another cluster.</summary>
internal class NodeStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
{
    public NodeEndpoint? Node { get; set; }

    protected override void Dispose(bool disposing)
    {
        Node?.OnBreak();
        Node = null;
        base.Dispose(disposing);
    }
}
