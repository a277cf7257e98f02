using Keva.Simulator.World;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Applications.Overloads;

/// <summary>The applications offer three to ten times what the disks take, and then half of it.</summary>
internal sealed class FloodRun(ApplicationWorld world, OverloadRun run, bool hasLargeWrites)
{
    private const double MinShareOfCapacity = 0.7;

    // What a write takes in the journal beside its value, at most.
    private const int BytesPerWrite = 200;

    private static readonly TimeSpan Observed = TimeSpan.FromSeconds(8);

    private readonly SeededRandom random = world.Random.Fork();

    public void Run()
    {
        var bytesPerSecond = random.Between(1_000_000, 2_500_000);
        var valueBytes = hasLargeWrites ? random.Between(20_000, 100_000) : random.Between(2_000, 12_000);
        var capacity = (double)bytesPerSecond / (valueBytes + BytesPerWrite);
        foreach (var machine in world.Cluster.Machines)
        {
            machine.Journal.BytesPerSecond = bytesPerSecond;
        }

        var instances = run.StartInstances(random.Between(2, 4));
        var timeout = TimeSpan.FromSeconds(random.Pick([2, 5, 15]));
        var calm = new Offer(capacity / 2 / instances.Length) { Value = new byte[valueBytes], Burst = random.Pick([1, 1, 4]) };
        run.Traffic.Offer = calm;
        run.Traffic.Start(instances, timeout);
        world.Wait(2);

        var factor = random.Pick([3, 3, 5, 10]);
        world.Cluster.Log($"the disks take {capacity:0} writes a second, and the applications offer {factor} times as many");
        run.Traffic.Offer = calm with
        {
            CallsPerSecond = factor * capacity / instances.Length,
            ImpatientShare = random.Pick([0, 0.1]),
            Patience = random.Spread(TimeSpan.FromMilliseconds(50), timeout),
        };

        // By then, the oldest call in a plain queue has waited for its whole timeout.
        world.Dispatcher.AdvanceBy(timeout * factor / (factor - 1));
        var began = world.Now;
        world.Dispatcher.AdvanceBy(Observed);
        run.Traffic.Offer = calm;

        // The answers to the last commits are still on their way.
        world.Cluster.After(TimeSpan.FromSeconds(1), () => Judge(began, capacity));
        run.RequireRecovery();
    }

    private void Judge(TimeSpan began, double capacity)
    {
        var committed = run.Traffic.Writes.Where(write => IsObserved(write.CommittedAt)).ToList();
        var awaited = committed.Count(write => write.Outcome is WriteEnd.Succeeded or WriteEnd.None);
        var ended = run.Traffic.Writes.Where(write => IsObserved(write.EndedAt)).ToLookup(write => write.Outcome);
        var succeeded = ended[WriteEnd.Succeeded].Count();
        var refused = ended[WriteEnd.Refused].Count();
        var unknown = ended[WriteEnd.Unknown].Count();
        var possible = (int)(capacity * Observed.TotalSeconds);
        var figures = $"the disks could take {possible} writes in {Observed.TotalSeconds} s, {committed.Count} were committed, "
            + $"{awaited} of them for a waiting caller; {succeeded} calls succeeded, {refused} were refused, {unknown} ended unknown";
        world.Cluster.Log(figures);

        Require(4 * awaited >= 3 * committed.Count, "most commits are awaited", $"{figures}");
        Require(succeeded >= MinShareOfCapacity * possible, "successes stay near the capacity", $"{figures}");
        Require(
            4 * unknown <= refused + unknown,
            "most failures have a known outcome",
            $"{figures}, such as {ended[WriteEnd.Unknown].Last()}");

        bool IsObserved(TimeSpan? moment) => moment >= began && moment < began + Observed;
    }
}
