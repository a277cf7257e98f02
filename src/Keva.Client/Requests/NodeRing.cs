using System.Net;

namespace Keva.Client.Requests;

/// <summary>
/// Decides which address is next. All requests go to one address until it fails. The given addresses come first in the ring, and then the
/// discovered members. Members may be out of the client's reach, so calls skip a member until it has answered a check.
/// </summary>
internal sealed class NodeRing
{
    private const int MaxMembers = 256;

    private readonly Lock gate = new();
    private volatile NodeEndpoint[] all;
    private volatile NodeEndpoint current;
    private Uri[] members = [];

    public NodeRing(IReadOnlyList<Uri> given, ExpectedCluster cluster)
    {
        (Given, Cluster) = ([.. given.Distinct()], cluster);
        all = [.. Given.Select(url => new NodeEndpoint(url, cluster, isGiven: true))];
        current = all[0];
    }

    public IReadOnlyList<Uri> Given { get; }

    public ExpectedCluster Cluster { get; }

    public IReadOnlyList<NodeEndpoint> All => all;

    /// <summary>The address that gets the next request.</summary>
    public NodeEndpoint Current => current;

    public bool WasGivenHttps => Given.Any(url => url.Scheme == Uri.UriSchemeHttps);

    public bool HasUntriedMembers => Array.Exists(all, node => node is { IsGiven: false, Reachability: Reachability.Untried });

    public int CountUsable(bool withUntried) => all.Count(node => IsUsable(node, withUntried));

    /// <summary>The next address, whether or not it is usable.</summary>
    public NodeEndpoint After(NodeEndpoint node) => all.SkipWhile(other => other != node).ElementAtOrDefault(1) ?? all[0];

    /// <summary>Switches from a failed address to the next usable one, unless another request has already done that.</summary>
    /// <param name="withUntried">Whether the caller cannot wait for the checks of members.</param>
    public void FailOver(NodeEndpoint failed, bool withUntried)
    {
        lock (gate)
        {
            if (current == failed)
            {
                current = all.Skip(Array.IndexOf(all, failed) + 1).FirstOrDefault(node => IsUsable(node, withUntried)) ?? all[0];
            }
        }
    }

    /// <summary>Switches to a certain address, unless the client has already left the first address.</summary>
    public void Move(NodeEndpoint from, NodeEndpoint to)
    {
        lock (gate)
        {
            current = current == from && all.Contains(to) ? to : current;
        }
    }

    public void SetMembers(IEnumerable<Uri> advertised)
    {
        lock (gate)
        {
            members = [.. advertised.Take(MaxMembers)];
            var given = Array.FindAll(all, node => node.IsGiven);
            var others = members.Except(Given).Except(given.Select(node => node.Target))
                .Select(url => Array.Find(all, node => node.Url == url) ?? new NodeEndpoint(url, Cluster, isGiven: false));

            // The current node may no longer be a member, but it serves until it fails.
            Replace([.. given.Concat(others).Union([current])]);
        }
    }

    /// <summary>Gives each address of a given name its own place in the ring. Without addresses, the name has one place.</summary>
    public void SetAddresses(Uri name, IReadOnlyList<IPAddress> addresses, long now)
    {
        lock (gate)
        {
            // Known addresses keep their order, because many name servers rotate their answers.
            IPAddress?[] wanted = [.. addresses.DefaultIfEmpty()];
            var kept = Array.FindAll(all, node => node.Url == name && wanted.Contains(node.Address));
            var added = wanted.Except(kept.Select(node => node.Address)).Select(ip => new NodeEndpoint(name, Cluster, isGiven: true, ip));
            NodeEndpoint[] places = [.. kept, .. added];
            Array.ForEach(places, node => node.ResolvedAt = now);

            var first = Array.FindIndex(all, node => node.Url == name);
            Replace([.. all[..first], .. places, .. all[first..].Where(node => node.Url != name)]);
            current = all.Contains(current) ? current : places[0];
        }
    }

    private static bool IsUsable(NodeEndpoint node, bool withUntried) =>
        node.IsGiven || node.Reachability == Reachability.Answers || (withUntried && node.Reachability == Reachability.Untried);

    private void Replace(NodeEndpoint[] nodes)
    {
        foreach (var node in nodes)
        {
            node.MayBeBalancer = node.IsGiven && members.Length != 1 && !members.Contains(node.Url) && !members.Contains(node.Target);
        }

        all = nodes;
    }
}
