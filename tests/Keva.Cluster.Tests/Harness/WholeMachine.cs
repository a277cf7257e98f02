namespace Keva.Cluster.Tests.Harness;

/// <summary>
/// Tests that run alone. They keep all processors busy for minutes, block the thread pool, or depend on a short timeout that is fixed.
/// </summary>
[CollectionDefinition(nameof(WholeMachine), DisableParallelization = true)]
public sealed class WholeMachine;
