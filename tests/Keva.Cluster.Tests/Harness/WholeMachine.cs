namespace Keva.Cluster.Tests.Harness;

/// <summary>Tests that keep all processors busy for minutes. They run alone, because the nodes of other tests would time out.</summary>
[CollectionDefinition(nameof(WholeMachine), DisableParallelization = true)]
public sealed class WholeMachine;
