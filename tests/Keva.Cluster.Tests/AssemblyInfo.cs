// Tests that start processes mostly wait for them, so a few can run in parallel. More would starve the nodes on two cores.
[assembly: CollectionBehavior(MaxParallelThreads = 4)]
