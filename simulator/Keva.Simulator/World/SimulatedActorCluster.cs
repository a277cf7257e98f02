using Keva.Node.Clustering;
using Keva.Node.Contracts;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Simulator.Plans;

namespace Keva.Simulator.World;

/// <summary>
/// Akka.Cluster as one node sees it. The node learns of changes late and at random times, and learns nothing while it is cut off from most
/// others. The singleton of an application runs on the member that considers itself the oldest.
/// </summary>
internal sealed class SimulatedActorCluster : IActorCluster
{
    // After a pause, a process acts on its old knowledge until its next heartbeat.
    private static readonly TimeSpan ResumeDelay = TimeSpan.FromSeconds(2);

    private readonly SimulatedCluster cluster;
    private readonly SimulatedProcess process;
    private readonly SeededRandom random;
    private ActorClusterGroup? group;
    private IReadOnlyList<(SimulatedActorCluster Member, ActorSystemStatus Status)> seen = [];
    private Action<IReadOnlyList<ActorClusterMember>>? changed;
    private int attempts;

    public SimulatedActorCluster(SimulatedCluster cluster, SimulatedProcess process, SeededRandom random)
    {
        (this.cluster, this.process, this.random) = (cluster, process, random);
        Self = new NodeRun(process.Id, random.Below(int.MaxValue));
    }

    public NodeRun Self { get; }

    public bool HasApplication => cluster.Plan.Actors == ActorsPlan.Application;

    /// <summary>Whether the singleton runs on this node.</summary>
    public bool RunsSingleton =>
        !process.IsEnded
        && !process.Host.IsPaused
        && cluster.World.Now - process.RunningSince > ResumeDelay
        && seen.Count > 0
        && seen[0].Member == this;

    public void Watch(Action<IReadOnlyList<ActorClusterMember>> notified)
    {
        changed = notified;
        SchedulePoll();
    }

    public void JoinItself() => Later(() =>
    {
        if (group is null)
        {
            Enter(new ActorClusterGroup());
        }
    });

    public void Join(IReadOnlyList<(string Name, NodeId Node)> nodes) => TryToJoin(nodes, ++attempts);

    public void Down(NodeRun run) => Later(() =>
    {
        var entered = group;
        entered?.Down(run);
        Later(() => entered?.Remove(run));
    });

    private void TryToJoin(IReadOnlyList<(string Name, NodeId Node)> nodes, int attempt) => Later(() =>
    {
        if (group is not null || attempt != attempts)
        {
            return;
        }

        var host = cluster.Running.FirstOrDefault(other =>
            nodes.Any(node => node.Node == other.Id) && other.Actors is { group: not null } && Reaches(other));
        if (host is not null)
        {
            Enter(host.Actors!.group!);
        }
        else
        {
            TryToJoin(nodes, attempt);
        }
    });

    private void Enter(ActorClusterGroup joined)
    {
        group = joined;
        joined.Add(this);
        Poll();
    }

    private void SchedulePoll() => Later(() =>
    {
        Poll();
        SchedulePoll();
    });

    private void Poll()
    {
        if (group is null)
        {
            return;
        }

        var reached = cluster.Machines.Count(machine => machine.Process is { } other && (other == process || Reaches(other)));
        if (reached > cluster.Machines.Count / 2)
        {
            seen = [.. group.Members];
        }

        changed?.Invoke(
        [
            .. seen.Select(member => new ActorClusterMember(
                member.Member.Self,
                member.Status == ActorSystemStatus.Up
                    && member.Member != this
                    && (member.Member.process.IsEnded || !Reaches(member.Member.process))
                    ? ActorSystemStatus.Unreachable
                    : member.Status)),
        ]);
        cluster.OnSingletons();
    }

    private bool Reaches(SimulatedProcess other) =>
        !cluster.Network.IsBlocked(process.Machine, other.Machine) && !cluster.Network.IsBlocked(other.Machine, process.Machine);

    private void Later(Action action) => cluster.After(random.Spread(TimeSpan.FromMilliseconds(20), TimeSpan.FromSeconds(2)), () =>
    {
        if (!process.IsEnded)
        {
            action();
        }
    });
}
