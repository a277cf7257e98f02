using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Http.Answers;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Keva.Node.Http.Server;

/// <summary>
/// Names this node, its cluster and the leader in every response. The header values are cached until this node's view of the cluster
/// changes.
/// </summary>
internal sealed class NodeHeaders(IKeyStore service, Func<bool> areConnectionsClosing)
{
    private Values? values;

    public void AddTo(IHeaderDictionary headers)
    {
        var view = service.View;
        var current = Volatile.Read(ref values);
        if (current is null || !ReferenceEquals(current.View, view))
        {
            current = new Values(view, Printable(view.SelfName), Printable(view.LeaderMember?.Name));
            Volatile.Write(ref values, current);
        }

        headers[KevaHeaders.Node] = current.Node;
        if (view.ClusterId is { } cluster)
        {
            headers[KevaHeaders.Cluster] = cluster;
        }

        if (current.Leader.Count > 0)
        {
            headers[KevaHeaders.Leader] = current.Leader;
        }

        if (areConnectionsClosing())
        {
            // The server is about to close this connection, so tell the client to open a new one. Otherwise the client's next request would
            // fail, and the client could not know whether that request took effect.
            headers.Connection = KevaHeaders.Close;
        }
    }

    /// <summary>Headers may contain only printable ASCII. If a name contains anything else, the whole name is percent-encoded.</summary>
    public static StringValues Printable(string? name) => name switch
    {
        null or "" => StringValues.Empty,
        _ when name.AsSpan().ContainsAnyExceptInRange('!', '~') => Uri.EscapeDataString(name),
        _ => name,
    };

    private sealed record Values(ClusterView View, StringValues Node, StringValues Leader);
}
