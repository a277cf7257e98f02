using Keva.Node.Telemetry;

namespace Keva.Node.Hosting.Settings;

/// <summary>Selects those of a node's settings that its telemetry needs.</summary>
internal static class TelemetrySetupFactory
{
    public static TelemetrySetup Create(NodeSettings settings) => new(
        settings.Identity,
        settings.ClusterName,
        settings.Telemetry,
        settings.Warnings with { LeaderZones = settings.Membership.LeaderZones });
}
