using Keva.Api;
using Keva.Node.Health;
using Keva.Node.Transport;

namespace Keva.Node.Telemetry.Warnings;

/// <summary>Warns while this node reaches a member through a relay.</summary>
internal sealed class BrokenLinkRule(PeerTraffic traffic) : IWarningRule
{
    public string Code => "link_broken";

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        var detours = traffic.All
            .Select(peer => peer.Value.Relay is { } relay ? new DetourModel(peer.Key, relay) : null)
            .OfType<DetourModel>()
            .OrderBy(detour => detour.Peer, StringComparer.Ordinal)
            .ToArray();
        if (detours.Length == 0)
        {
            return null;
        }

        return new Finding(
            string.Join(' ', detours.Select(detour => Describe(measurements.View.SelfName, detour))),
            "Check the firewall, the routes and the MTU between these machines, on keva_port. Restart no node for this: "
            + "the nodes return to the link by themselves once it has worked for a while.")
        {
            Detours = detours,
        };
    }

    // Both ends use the same words, so that status prints their warnings as one.
    private static string Describe(string self, DetourModel detour)
    {
        var (one, other, relay) = Detour.Between(self, detour.Peer, detour.Relay);
        return $"The link between {one} and {other} has failed, so its traffic goes through {relay}.";
    }
}
