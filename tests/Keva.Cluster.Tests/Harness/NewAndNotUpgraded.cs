namespace Keva.Cluster.Tests.Harness;

/// <summary>Gives a test the setting for a new cluster, and then the setting for a cluster that was not upgraded.</summary>
internal sealed class NewAndNotUpgraded() : TheoryData<string>("cluster.command-version=latest", NotUpgraded.Setting);
