using System.Net;

namespace Keva.Client.Requests;

/// <summary>
/// Decides which address is next. All requests go to one address until it fails. The given addresses come first in the ring, and then the
/// discovered members. Members may be out of the client's reach, so calls skip a member until it has answered a check.
/// </summary>
internal sealed class NodeRing
{
    private const int MaxMembers = 256;

    // Replaced nodes stay members, so most failed members never return. But a node that is cut off calls the whole majority failed.
    private const int MaxFailedMembers = 4;

    private readonly Lock gate = new();
    private volatile NodeEndpoint[] all;
    private volatile NodeEndpoint current;
    private volatile Uri[] running = [];
    private Uri[] failed = [];
    private Uri[] members = [];
    private bool hasOneMember;

    public NodeRing(IReadOnlyList<Uri> given, ExpectedCluster cluster)
    {
        Given = [.. given.Distinct()];
        Cluster = cluster;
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

    /// <summary>The addresses of the members that run, as far as the client knows. Another array means that they have changed.</summary>
    public IReadOnlyList<Uri> Running => running;

    /// <summary>The addresses that calls skip until they have answered a check.</summary>
    public IEnumerable<NodeEndpoint> Skipped
    {
        get
        {
            var skipsSilent = Array.Exists(all, IsAnsweringMember);
            return all.Where(node => !IsUsable(node, withUntried: false) || (skipsSilent && node.Reachability == Reachability.Silent));
        }
    }

    public int CountUsable(bool withUntried) => all.Count(node => IsUsable(node, withUntried));

    /// <summary>The next address, whether or not it is usable.</summary>
    public NodeEndpoint After(NodeEndpoint node) => all.SkipWhile(other => other != node).ElementAtOrDefault(1) ?? all[0];

    /// <summary>Switches from a failed address to the next usable one, unless another request has already done that.</summary>
    /// <param name="withUntried">Whether the caller cannot wait for the checks of members.</param>
    public void FailOver(NodeEndpoint from, bool withUntried)
    {
        lock (gate)
        {
            if (current != from)
            {
                return;
            }

            var place = Array.IndexOf(all, from);
            var next = all[(place + 1)..].Concat(all[..place]).Where(node => IsUsable(node, withUntried));

            // The given nodes may have been replaced long ago. An address without a machine would cost each failover a timeout.
            if (!withUntried && next.Any(IsAnsweringMember))
            {
                next = next.Where(node => node.Reachability != Reachability.Silent);
            }

            current = next.FirstOrDefault() ?? all[0];
        }
    }

    /// <summary>Switches to a certain address, unless the client has already left the first address.</summary>
    public void Move(NodeEndpoint from, NodeEndpoint to)
    {
        lock (gate)
        {
            if (current == from && all.Contains(to))
            {
                current = to;
            }
        }
    }

    /// <summary>Keeps the members that run, and a few of the failed members.</summary>
    /// <param name="isUpToDate">False if the list is from a node that is not ready. Such a list only adds members.</param>
    /// <param name="withoutAddress">How many further members have no address that the client may use.</param>
    public void SetMembers(IReadOnlyList<AdvertisedMember> advertised, bool isUpToDate, int withoutAddress = 0)
    {
        lock (gate)
        {
            var listed = advertised.Where(member => member.IsRunning).Select(member => member.Url);
            Uri[] nowRunning = [.. listed.Union(isUpToDate ? [] : running).Take(MaxMembers)];
            Uri[] stopped = [.. running.Except(nowRunning)];
            failed = ChooseFailed(advertised.Where(member => !nowRunning.Contains(member.Url)));
            members = [.. nowRunning.Union(advertised.Select(member => member.Url)).Take(MaxMembers)];
            hasOneMember = members.Length == 1 && withoutAddress == 0;
            if (!nowRunning.ToHashSet().SetEquals(running))
            {
                running = nowRunning;
            }

            var given = Array.FindAll(all, node => node.IsGiven);
            var others = nowRunning.Concat(failed).Except(Given).Except(given.Select(node => node.Target))
                .Select(url => Array.Find(all, node => node.Url == url) ?? new NodeEndpoint(url, Cluster, isGiven: false));

            // The current node may no longer be a member, but it serves until it fails.
            Replace([.. given.Concat(others).Union([current])]);

            // If the list is wrong, the member's next check corrects it.
            foreach (var node in all.Where(node => node.IsAmong(stopped)))
            {
                node.Reachability = Reachability.Silent;
            }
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
            foreach (var place in places)
            {
                place.ResolvedAt = now;
            }

            var first = Array.FindIndex(all, node => node.Url == name);
            Replace([.. all[..first], .. places, .. all[first..].Where(node => node.Url != name)]);
            if (!all.Contains(current))
            {
                current = places[0];
            }
        }
    }

    private static bool IsUsable(NodeEndpoint node, bool withUntried) =>
        node.IsGiven || node.Reachability == Reachability.Answers || (withUntried && node.Reachability == Reachability.Untried);

    private static bool IsAnsweringMember(NodeEndpoint node) => node is { IsGiven: false, Reachability: Reachability.Answers };

    /// <summary>Prefers voters, and then the members that have run most recently.</summary>
    private Uri[] ChooseFailed(IEnumerable<AdvertisedMember> candidates)
    {
        Uri[] oldestFirst = [.. running.Concat(failed).Reverse()];
        var best = candidates.OrderByDescending(member => member.IsVoter)
            .ThenByDescending(member => Array.IndexOf(oldestFirst, member.Url));
        return [.. best.Select(member => member.Url).Distinct().Take(MaxFailedMembers)];
    }

    private void Replace(NodeEndpoint[] nodes)
    {
        foreach (var node in nodes)
        {
            node.MayBeBalancer = node.IsGiven && !hasOneMember && !node.IsAmong(members);
        }

        all = nodes;
    }
}

/// <summary>A member of the cluster, as a node lists it.</summary>
/// <param name="IsRunning">Also true for a member that is joining or stopping.</param>
internal sealed record AdvertisedMember(Uri Url, bool IsRunning, bool IsVoter);
