using System.Diagnostics;
using System.Runtime.CompilerServices;
using Keva.Api;

namespace Keva.Client.Requests;

/// <summary>
/// Finds the other members of the cluster, and checks which of them the client can reach. It asks for the members after the client's first
/// request, and whenever another node may be answering. If the search gets no answer, the next answered request starts another search.
/// <see cref="MemberPoll"/> repeats the search at intervals.
/// </summary>
internal sealed class MemberDiscovery(NodeRing ring, NodeConnections connections)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(500);

    private readonly ConditionalWeakTable<NodeEndpoint, SharedWork<ClusterModel?>> checks = [];
    private volatile Search? latest;
    private int isInProgress;

    private TimeProvider Clock => connections.Runtime.Clock;

    /// <summary>Returns null if the address is invalid, or would take a client from HTTPS to plain HTTP.</summary>
    /// <param name="httpAddress">The host and port that a member advertises.</param>
    /// <param name="tls">Whether the member accepts TLS, plain HTTP or both; null if that is unknown.</param>
    /// <param name="needsHttps">Whether the client was given HTTPS.</param>
    public static Uri? UrlOf(string? httpAddress, string? tls, bool needsHttps)
    {
        if (needsHttps && tls == "off")
        {
            return null;
        }

        var scheme = needsHttps || tls == "required" ? Uri.UriSchemeHttps : Uri.UriSchemeHttp;
        return Uri.TryCreate($"{scheme}://{httpAddress}", UriKind.Absolute, out var url) ? url : null;
    }

    /// <summary>Call this when a node has served a request.</summary>
    public void OnAnswer(NodeEndpoint node)
    {
        if (latest is not { } search
            || search.Node != node
            || search.ClusterId != ring.Cluster.Id
            || (search.Breaks != node.Breaks && Clock.GetElapsedTime(search.Ended) >= MinInterval))
        {
            Start(node);
        }
    }

    /// <summary>All given addresses may be in the minority. Such a node serves nothing, but knows the other members.</summary>
    public void OnSignOfLife(NodeEndpoint node)
    {
        if (latest is not { } search || search.ClusterId != ring.Cluster.Id)
        {
            Start(node);
        }
    }

    /// <summary>Checks the members that calls skip. That happens in the background, so an unreachable member costs no call time.</summary>
    public void CheckSkippedMembers() => StartChecks(ring.Skipped);

    /// <summary>Checks only the skipped members that run, so that they are usable before the client needs them.</summary>
    public void CheckRunningMembers() => StartChecks(ring.Skipped.Where(node => node.IsAmong(ring.Running)));

    /// <summary>Returns null unless a node of the right cluster describes itself at this address.</summary>
    public Task<ClusterModel?> CheckAsync(NodeEndpoint node) =>
        connections.TryAskAsync(node, NodeRequest.Cluster, Timeout, static answer => answer.AsCluster());

    /// <summary>Asks this node for the members of the cluster. If the node does not answer, nothing changes.</summary>
    public async Task<SearchResult> DiscoverAsync(NodeEndpoint node)
    {
        // The search is no part of the call that has started it.
        Activity.Current = null;
        var before = ring.Cluster.Id;
        var breaks = node.Breaks;
        var (hasAnswered, cluster) = await connections
            .TryAskAsync(node, NodeRequest.Cluster, Timeout, static answer => (answer.Status < 500, answer.AsCluster()))
            .ConfigureAwait(false);
        var id = ring.Cluster.Id;
        var result = ResultOf(hasAnswered, cluster);

        // A node without members is still loading its data.
        var isLoading = cluster is { Members: [] };
        var isOfFormerCluster = id != before && id != cluster?.ClusterId;
        if (!hasAnswered || isLoading || isOfFormerCluster)
        {
            return result;
        }

        if (cluster is { Members: { } members, ClusterId: not null })
        {
            AdvertisedMember[] usable = [.. members.Select(Read).OfType<AdvertisedMember>()];
            ring.SetMembers(usable, isUpToDate: result == SearchResult.Listed, withoutAddress: members.Count - usable.Length);
        }

        latest = new Search(node, breaks, id, Clock.GetTimestamp());
        return result;
    }

    private static SearchResult ResultOf(bool hasAnswered, ClusterModel? cluster)
    {
        if (!hasAnswered || cluster is { Ready: false })
        {
            return SearchResult.NotReady;
        }

        return cluster is null ? SearchResult.Refused : SearchResult.Listed;
    }

    private AdvertisedMember? Read(ClusterMemberModel member)
    {
        var url = UrlOf(member.HttpAddress, member.Tls, ring.WasGivenHttps);
        if (url is null)
        {
            return null;
        }

        return new AdvertisedMember(url, IsRunning: member.Status is not ("failed" or "left"), member.IsVoter);
    }

    private void StartChecks(IEnumerable<NodeEndpoint> nodes)
    {
        foreach (var node in nodes)
        {
            _ = checks.GetOrAdd(node, member => new(Clock, () => CheckAsync(member))).RunAsync(MinInterval);
        }
    }

    private void Start(NodeEndpoint node)
    {
        if (Interlocked.Exchange(ref isInProgress, 1) == 0)
        {
            _ = DiscoverAloneAsync(node);
        }
    }

    private async Task DiscoverAloneAsync(NodeEndpoint node)
    {
        try
        {
            await DiscoverAsync(node).ConfigureAwait(false);
        }
        finally
        {
            Volatile.Write(ref isInProgress, 0);
        }
    }

    private sealed record Search(NodeEndpoint Node, int Breaks, string? ClusterId, long Ended);
}

/// <summary>How a node has answered the question for the members.</summary>
internal enum SearchResult
{
    Listed,

    /// <summary>The node is silent, or may not know the present members.</summary>
    NotReady,

    /// <summary>The client's token may not list the members.</summary>
    Refused,
}
