using Xunit.v3;

// Some tests only wait, for real Serf agents or for time to pass. So more than two tests can run at once.
[assembly: Parallelization(MaxThreads = 4)]
