using System.Net;
using Keva.Serf;

namespace Keva.Node.Gossip;

/// <summary>
/// One attempt to join the nodes at some addresses. First each address is resolved to its IP endpoints, then all endpoints are tried. An
/// address counts as having answered if one of its endpoints has answered.
/// </summary>
internal sealed class JoinAttempt(IReadOnlyList<string> addresses, bool ignoreOldEvents, Action<GossipJoinOutcome> finished)
{
    private readonly HashSet<IPEndPoint> known = [];
    private readonly List<(string Address, IPEndPoint EndPoint)> found = [];
    private readonly List<GossipJoinFailure> failures = [];
    private int unresolved = addresses.Count;

    public IReadOnlyList<string> Addresses => addresses;

    public bool IgnoreOldEvents => ignoreOldEvents;

    /// <summary>Whether the attempt skips nodes that this node already knows.</summary>
    public bool SkipsKnownNodes { get; init; }

    public IReadOnlyCollection<IPEndPoint> EndPoints => [.. found.Select(entry => entry.EndPoint).Except(known)];

    /// <summary>Skips these endpoints. They count as if they had answered.</summary>
    public void Skip(IEnumerable<IPEndPoint> endPoints) => known.UnionWith(endPoints);

    /// <summary>Returns true if all addresses are resolved now.</summary>
    public bool OnResolved(string address, IReadOnlyList<IPEndPoint> endPoints, string? problem)
    {
        found.AddRange(endPoints.Select(endPoint => (address, endPoint)));
        if (endPoints.Count == 0)
        {
            failures.Add(new GossipJoinFailure(address, problem ?? "it has no address"));
        }

        return --unresolved == 0;
    }

    public void OnFinished(JoinFinished result)
    {
        var reasons = result.Failures.ToDictionary(failure => failure.Address, failure => failure.Reason);
        var contacted = 0;
        foreach (var address in found.GroupBy(entry => entry.Address, StringComparer.Ordinal))
        {
            if (address.Any(entry => !reasons.ContainsKey(entry.EndPoint)))
            {
                contacted++;
            }
            else
            {
                failures.Add(new GossipJoinFailure(
                    address.Key, string.Join("; ", address.Select(entry => $"{entry.EndPoint}: {reasons[entry.EndPoint]}"))));
            }
        }

        finished(new GossipJoinOutcome(contacted, failures));
    }
}
