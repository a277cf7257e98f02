using Keva.Node.Gateway;
using Keva.Node.Watching;
using Keva.Simulator.Rules;
using Keva.Simulator.World;

namespace Keva.Simulator.Workload;

/// <summary>Watches all keys in all groups through the service layer. It changes from node to node, and resumes where it was.</summary>
internal sealed class SpaceWatcher(SimulatedCluster cluster, SeededRandom random)
{
    private long? known;
    private int connection;

    public void Start() => cluster.After(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(4)), () =>
    {
        var current = ++connection;
        if (!cluster.IsHealed)
        {
            var since = known;
            random.Pick(cluster.Machines).Process?.TryCall(
                store => store.WatchAsync(default, since),
                watch => cluster.After(TimeSpan.Zero, () => OnBegun(watch, since, current)));
            Start();
        }
    });

    private void OnBegun(KeyWatch watch, long? since, int current)
    {
        if (watch.Error is { } error)
        {
            Rule.Require(error.Error != KevaError.BadRequest, "a watch outlasts new spaces", $"{error.Message}");
            known = error.Error == KevaError.Compacted ? null : known;
            return;
        }

        Read(watch, cluster.Rules.Order!.OnWatched("", since ?? watch.Missed.Revision, watch.Missed), current);
    }

    private void Read(KeyWatch watch, long revision, int current)
    {
        if (current != connection)
        {
            watch.Dispose();
            return;
        }

        while (watch.Changes.TryRead(out var next))
        {
            revision = cluster.Rules.Order!.OnWatched("", revision, next);
        }

        known = revision;
        cluster.After(random.Between(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(300)), () => Read(watch, revision, current));
    }
}
