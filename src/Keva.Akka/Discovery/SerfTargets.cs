using System.Globalization;
using System.Net;
using Akka.Discovery;
using Keva.Client.Operations;

namespace Keva.Discovery;

/// <summary>Selects the gossip members that belong to a service, and finds their addresses.</summary>
internal static class SerfTargets
{
    private const string ClusterTag = "cluster";
    private const string DefaultPort = "http";

    public static IEnumerable<ServiceDiscovery.ResolvedTarget> Resolve(IEnumerable<KevaGossipMember> members, Lookup lookup) =>
        from member in members
        where member.Status is "alive" && ClusterOf(member) == lookup.ServiceName
        select TargetOf(member, member.Tags.GetValueOrDefault(lookup.PortName ?? DefaultPort, ""));

    /// <summary>
    /// Returns the cluster name in the member's <c>cluster</c> tag. In the tag, a slash and the cluster's id may follow the name.
    /// </summary>
    private static string ClusterOf(KevaGossipMember member) => member.Tags.GetValueOrDefault(ClusterTag, "").Split('/')[0];

    /// <summary>
    /// Returns the address of a member. If the member lacks the tag that contains the port, the result has no port, and the caller uses its
    /// own default port.
    /// </summary>
    private static ServiceDiscovery.ResolvedTarget TargetOf(KevaGossipMember member, string hostAndPort)
    {
        var gossip = IPEndPoint.Parse(member.Address).Address;
        var colon = hostAndPort.LastIndexOf(':');
        return colon > 0 && ushort.TryParse(hostAndPort.AsSpan(colon + 1), CultureInfo.InvariantCulture, out var port)
            ? CreateTarget(hostAndPort[..colon].Trim('[', ']'), port)
            : CreateTarget(gossip.ToString(), null);

        ServiceDiscovery.ResolvedTarget CreateTarget(string host, int? port) =>
            new(host, port, IPAddress.TryParse(host, out var address) ? address : gossip);
    }
}
