using System.Diagnostics;
using Keva.Api;
using Keva.Client.Json;

namespace Keva.Client.Requests;

/// <summary>
/// Finds the other members of the cluster. It asks a node for the members after the client's first request, and after each failover. If the
/// search gets no answer, the next answered request starts another search.
/// </summary>
internal sealed class MemberDiscovery(NodeRing nodes, NodeConnections connections, TimeProvider clock)
{
    public static readonly NodeRequest Request = new("cluster", HttpMethod.Get, "/v1/cluster");

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private int isInProgress;
    private int hasEnded;

    /// <summary>The id of the cluster whose members were found last; null if it is unknown.</summary>
    public string? ClusterId { get; private set; }

    /// <summary>
    /// Call this when a node has answered a request. <paramref name="wasFirst"/> is true if the first attempt of the request succeeded, and
    /// false after a failover.
    /// </summary>
    public void OnAnswer(Uri node, bool wasFirst)
    {
        if ((!wasFirst || Volatile.Read(ref hasEnded) == 0) && Interlocked.Exchange(ref isInProgress, 1) == 0)
        {
            _ = DiscoverAsync(node);
        }
    }

    /// <summary>Asks this node for the members of the cluster. If the node does not answer, nothing changes.</summary>
    public async Task DiscoverAsync(Uri node)
    {
        // The search is no part of the call that has started it.
        Activity.Current = null;
        try
        {
            using var deadline = new CancellationTokenSource(Timeout, clock);
            var response = await connections.SendAsync(node, Request, Timeout, deadline.Token).ConfigureAwait(false);
            var answer = await NodeConnections.ReadAsync(response, deadline.Token).ConfigureAwait(false);
            Volatile.Write(ref hasEnded, 1);
            var cluster = answer.Status == 200 ? KevaJson.Read(answer.Body.Span, ApiJson.Default.ClusterModel) : null;
            var members = cluster?.Members;
            if (members is [])
            {
                // The node is still loading its data. Keep the known members, and search again after the next answered request.
                Volatile.Write(ref hasEnded, 0);
            }
            else if (members is not null)
            {
                nodes.AddMembers(members.Select(member => UrlOf(node, member)).OfType<Uri>());
                ClusterId = cluster?.ClusterId;
            }
        }
        catch (Exception exception)
            when (exception is HttpRequestException or IOException or OperationCanceledException
                or KevaException or ObjectDisposedException)
        {
            // Until the next search, the client uses the nodes that it knows.
        }
        finally
        {
            Volatile.Write(ref isInProgress, 0);
        }
    }

    private static Uri? UrlOf(Uri node, ClusterMemberModel member)
    {
        var scheme = member.Tls switch
        {
            "off" => Uri.UriSchemeHttp,
            "required" => Uri.UriSchemeHttps,
            _ => node.Scheme,
        };
        return Uri.TryCreate($"{scheme}://{member.HttpAddress}", UriKind.Absolute, out var url) ? url : null;
    }
}
