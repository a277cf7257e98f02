// Tests that start processes mostly wait for them, so a few can run in parallel. More would starve the nodes on two cores.
[assembly: CollectionBehavior(MaxParallelThreads = 5)]
[assembly: TestFramework("Keva.Cluster.Tests.Harness.ClusterTestFramework", "Keva.Cluster.Tests")]
