using Keva.Cluster.Tests.Harness;
using Xunit.v3;

// Tests that start processes mostly wait for them, so a few can run in parallel. More would starve the nodes on two cores.
[assembly: Parallelization(MaxThreads = 5)]
[assembly: AssemblyFixture<SharedClusters>]
