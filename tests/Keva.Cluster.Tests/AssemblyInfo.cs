// Tests that start processes mostly wait for them, so a few can run in parallel.
[assembly: CollectionBehavior(MaxParallelThreads = 6)]
