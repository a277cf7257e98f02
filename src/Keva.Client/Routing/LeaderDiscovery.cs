using System.Diagnostics;
using Keva.Api;
using Keva.Client.Json;
using Keva.Client.Requests;

namespace Keva.Client.Routing;

/// <summary>
/// Finds the leaders of spaces and parts. A search reads the layout, and then probes the leaders' addresses. It starts only if an answer
/// shows that the client's layout is missing or outdated. It runs in the background, so no call waits for it or fails with it.
/// </summary>
/// <param name="members">
/// Null if only the given addresses may be used. The search then reads only the layout, which keeps the batches of each group apart.
/// </param>
internal sealed class LeaderDiscovery(NodeRing nodes, MemberDiscovery? members, NodeConnections connections, TimeProvider clock)
{
    private static readonly NodeRequest Request = new("layout", HttpMethod.Get, "/v1/spread");
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    // Answers can contradict a fresh layout for a long time: while keys move, or if a leader is out of reach. So the pause between two
    // searches doubles whenever a search finds nothing new.
    private static readonly TimeSpan MinBackoff = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(30);

    private volatile KeyLayout? layout;
    private Dictionary<string, LeaderNode> leaders = new(StringComparer.Ordinal);
    private TimeSpan backoff = MinBackoff;
    private long notBefore = long.MinValue;

    /// <summary>The latest search.</summary>
    public Task Latest { get; private set; } = Task.CompletedTask;

    /// <summary>Returns null if the client knows of no space and no part.</summary>
    public KeyGroup? GroupOf(string key) => layout?.GroupOf(key);

    /// <summary>Starts a search if an answer about a key differs from what the client expected.</summary>
    /// <param name="node">The node that has answered.</param>
    /// <param name="group">The group in which the client expected the key; null if the client has no layout.</param>
    /// <param name="response">The answer.</param>
    public void OnAnswer(NodeEndpoint node, KeyGroup? group, HttpResponseMessage response)
    {
        if (!IsAsExpected(group, response))
        {
            Start(node);
        }
    }

    /// <summary>Starts a search at this node, unless a search is in progress or has just ended.</summary>
    public void Start(NodeEndpoint node)
    {
        var earliest = Volatile.Read(ref notBefore);
        if (clock.GetTimestamp() < earliest)
        {
            return;
        }

        var isFirst = Interlocked.CompareExchange(ref notBefore, long.MaxValue, earliest) == earliest;
        if (isFirst)
        {
            Latest = Task.Run(() => DiscoverAsync(node), CancellationToken.None);
        }
    }

    private bool IsAsExpected(KeyGroup? group, HttpResponseMessage response)
    {
        var headers = response.Headers.NonValidated;
        var isRouted = headers.Contains("Keva-Routed");
        if (group is null || group.IsMain)
        {
            return !isRouted;
        }

        if (members is null)
        {
            return isRouted;
        }

        if (!isRouted || group.Leader is not { Address: not null } leader)
        {
            return false;
        }

        return !headers.TryGetValues("Keva-Leader", out var named) || IsNameOf(leader, named.ToString());
    }

    /// <summary>A node escapes its name in a header only if the name has special characters.</summary>
    private static bool IsNameOf(LeaderNode leader, string header) =>
        header == leader.Name || Uri.UnescapeDataString(header) == leader.Name;

    private async Task DiscoverAsync(NodeEndpoint node)
    {
        // The search is no part of the call that has started it.
        Activity.Current = null;
        var isChanged = false;
        try
        {
            isChanged = await ReadLayoutAsync(node).ConfigureAwait(false);
            isChanged |= await ProbeLeadersAsync(node).ConfigureAwait(false);
        }
        finally
        {
            backoff = isChanged ? MinBackoff : TimeSpan.FromTicks(Math.Min(2 * backoff.Ticks, MaxBackoff.Ticks));
            Volatile.Write(ref notBefore, clock.GetTimestamp() + (long)(backoff.TotalSeconds * clock.TimestampFrequency));
        }
    }

    /// <summary>Returns whether the layout or a leader has changed.</summary>
    private async Task<bool> ReadLayoutAsync(NodeEndpoint node)
    {
        var message = await connections.TryAskAsync(node, Request, Timeout, static answer =>
            answer.Status == 200 ? KevaJson.Read(answer.Body.Span, ApiJson.Default.SpreadModel) : null).ConfigureAwait(false);
        if (message is null)
        {
            return false;
        }

        // Keep the groups if only their leaders have changed, because calls are batched by group.
        var before = layout;
        var read = new KeyLayout(message);
        var latest = before is not null && before.HasSamePlacement(read) ? before : read;
        var now = read.IsPlain ? null : latest;
        var isChanged = members is not null && AssignLeaders(now?.Groups ?? [], message.Groups ?? []);
        layout = now;
        return isChanged || now != before;
    }

    /// <summary>Returns whether a group has got another leader.</summary>
    private bool AssignLeaders(IEnumerable<KeyGroup> groups, IReadOnlyList<GroupLeaderModel> reported)
    {
        var found = new Dictionary<string, LeaderNode>(StringComparer.Ordinal);
        var isChanged = false;
        foreach (var group in groups)
        {
            LeaderNode? leader = null;
            var report = reported.FirstOrDefault(one => one.Name == group.Name);
            if (report?.Leader is { } name && !found.TryGetValue(name, out leader))
            {
                var url = report.LeaderUrl;
                leader = leaders.GetValueOrDefault(name);
                if (leader is null || leader.Advertised != url)
                {
                    leader = new LeaderNode(name, url);
                }

                found.Add(name, leader);
            }

            isChanged |= group.Leader != leader;
            group.Leader = leader;
        }

        leaders = found;
        return isChanged;
    }

    /// <summary>Returns whether the client can now reach another leader.</summary>
    private async Task<bool> ProbeLeadersAsync(NodeEndpoint node)
    {
        var unproven = leaders.Values.Where(leader => leader is { Address: null, Advertised: not null }).ToArray();
        if (Array.Exists(unproven, leader => KnownAddressOf(leader) is null))
        {
            // A leader may have joined the cluster after the last search for members.
            await members!.DiscoverAsync(node).ConfigureAwait(false);
        }

        return (await Task.WhenAll(unproven.Select(ProbeAsync)).ConfigureAwait(false)).Contains(value: true);
    }

    /// <summary>
    /// From the client's network, an advertised address may lead nowhere, to a load balancer, or even to another cluster. So calls use the
    /// address only after the right node of the right cluster has answered there.
    /// </summary>
    private async Task<bool> ProbeAsync(LeaderNode leader)
    {
        if (KnownAddressOf(leader) is not { } address)
        {
            return false;
        }

        var isProven = (await members!.CheckAsync(address).ConfigureAwait(false))?.Node == leader.Name;
        leader.Address = isProven ? address : null;
        return isProven;
    }

    /// <summary>The token goes only to addresses that a failover would use, too. A client that was given HTTPS stays with HTTPS.</summary>
    private NodeEndpoint? KnownAddressOf(LeaderNode leader)
    {
        if (!Uri.TryCreate(leader.Advertised, UriKind.Absolute, out var url))
        {
            return null;
        }

        return nodes.All.FirstOrDefault(known => (known.Url.Host == url.Host || known.Target.Host == url.Host)
            && known.Url.Port == url.Port
            && (known.Url.Scheme == Uri.UriSchemeHttps || !nodes.WasGivenHttps));
    }
}
