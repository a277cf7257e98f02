using Keva.Node.Backups.Schedule;
using Keva.Node.Routing;
using Keva.Simulator.Losses;
using Keva.Simulator.World;

namespace Keva.Simulator.Operations;

/// <summary>
/// Before a loss, a space or a part loses its majority, while the other groups keep changing. No new moment is saved then, so only partial
/// backups and replicas have the later writes.
/// </summary>
internal sealed class GroupOutage(SimulatedCluster cluster, Fleet fleet, SeededRandom random)
{
    private const int Voters = 5;

    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);

    /// <summary>Does nothing if the main group would stop, too, or if no backup is due in time.</summary>
    /// <param name="stale">The pod that is down or lags behind; null if there is none.</param>
    public void TryBegin(LedgerClient client, SupervisedNode? stale)
    {
        var pods = fleet.Wanted;
        if (pods.Length < Voters || cluster.Plan.Operations is not { Voters: Voters } plan || plan.Backups!.Interval > MaxWait)
        {
            return;
        }

        var table = pods.First(pod => pod != stale).Machine.Process!.Spaces.Table;
        var groups = table.All.Select(space => (space.Name, Pods: PodsOf(SpaceMembers.Known(space).Members.Select(one => one.Name))))
            .Where(group => group.Pods.Length == 3 && (stale is null || group.Pods.Contains(stale)))
            .ToArray();
        if (groups.Length == 0)
        {
            return;
        }

        var (name, holders) = random.Pick(groups);
        cluster.Log($"'{name}' loses its majority");
        Array.ForEach([.. fleet.Shuffle(holders).OrderBy(pod => pod != stale).Take(2)], fleet.Faults.KeepDown);
        client.Keys = [.. client.Keys.Where(key => table.OwnerOf(key.Bytes).Name != name)];
        cluster.World.RunUntil(() => pods.Any(HasPartialBackup), MaxWait);
        cluster.World.AdvanceBy(random.Between(TimeSpan.Zero, plan.Backups.Interval));

        SupervisedNode[] PodsOf(IEnumerable<string> names) =>
            Array.FindAll(pods, pod => names.Contains(pod.Machine.Name, StringComparer.Ordinal));
    }

    private static bool HasPartialBackup(SupervisedNode pod) =>
        pod.Volumes.Backups.List(prefix: "").Any(file => file.Name.EndsWith(BackupName.Partial, StringComparison.Ordinal));
}
