namespace Keva.Cluster.Tests.Harness;

/// <summary>A cluster as releases 0.3 to 0.5 form it, and as it stays until an operator or a feature raises its command version.</summary>
internal static class NotUpgraded
{
    public const string Setting = "cluster.command-version=6";
}
