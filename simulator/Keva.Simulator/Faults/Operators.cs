using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Group;
using Keva.Node.Membership.Removals;
using Keva.Node.Placement.Replicas;
using Keva.Raft;
using Keva.Simulator.Plans;
using Keva.Simulator.Situations;
using Keva.Simulator.World;

namespace Keva.Simulator.Faults;

/// <summary>
/// Operators who change the cluster while it works: they remove nodes or let them leave, move nodes, and transfer the leadership. They
/// never remove so many nodes that this alone would end the main Raft group. They leave it to the nodes to protect the spaces.
/// </summary>
internal sealed class Operators(SimulatedCluster cluster, SeededRandom random)
{
    // After the operator has given up, a request may still wait in the queue of a paused node for this long.
    private static readonly TimeSpan RequestLifetime = TimeSpan.FromSeconds(25);

    // How often an operator adds --yes.
    private const double ForceRate = 0.85;

    private int open;

    private MembershipPlan Plan => cluster.Plan.Membership;

    /// <summary>Whether a request has not ended yet.</summary>
    public bool AreBusy => open > 0;

    public void Start() =>
        cluster.After(Plan.MeanInterval * random.Between(0.1, 1.9), () =>
        {
            if (!cluster.IsHealed)
            {
                Ask();
                Start();
            }
        });

    /// <summary>A node was removed, and has stopped or must stop. Its machine comes back later and joins again.</summary>
    public void OnRemoved(SimulatedMachine machine)
    {
        machine.MustJoin = true;
        cluster.Crash(machine);
        cluster.After(cluster.IsHealed ? TimeSpan.Zero : random.Between(TimeSpan.Zero, Plan.MaxAbsence), () => BringBack(machine));
    }

    /// <summary>
    /// Does what the nodes ask for in their status. Nodes that know that they were removed are told to join again. Nodes that have lost
    /// contact to the others get the present addresses. Lost members of a destroyed space are removed by force.
    /// </summary>
    public void HelpWaitingNodes()
    {
        foreach (var machine in cluster.Machines.Where(machine =>
            machine is { HasData: true, MustJoin: false, Process.Driver: not null } && IsNonMember(machine) && !IsNamed(machine.Process)))
        {
            cluster.Log($"{machine.Name} is told to join again");
            machine.MustJoin = true;
            cluster.Crash(machine);
            cluster.Start(machine);
        }

        HelpLostNodes();
        AbandonDestroyedSpaces();
    }

    /// <summary>Lets the members stay whose removal has begun, and was given up.</summary>
    public void CancelRemovals()
    {
        foreach (var marked in cluster.Rules.Spaces.Table.Leaving.Select(id => new NodeId(id)))
        {
            cluster.Running.FirstOrDefault(process => process.IsLeader)?.WriteToGroupZero(SpaceChanges.Unmark(marked));
        }

        if (cluster.Rules.Spaces.Table.Leaving.Any())
        {
            cluster.After(TimeSpan.FromSeconds(1), CancelRemovals);
        }
    }

    // A space may be founded on nodes whose data is gone before anybody has noticed. The cluster then keeps these members, and so their
    // successors cannot join, until an operator says that the data will not return.
    private void AbandonDestroyedSpaces()
    {
        if (cluster.Rules.Spaces.Table.All.All(space => new SpaceHealth(cluster, space).HasMajority)
            || cluster.Running.FirstOrDefault(process => process.IsLeader) is not { } leader)
        {
            return;
        }

        if (leader.Core.Configuration.Members.FirstOrDefault(member => !cluster.QuorumGuard.HasData(member.Id)) is { } lost)
        {
            cluster.Log($"{leader} is asked to have {lost.Name} removed by force");
            leader.Remove(
                new RemoveMember(lost.Name, OnlyIfFailed: true, Force: true) { AbandonsSpaces = true },
                _ => cluster.After(TimeSpan.FromSeconds(1), AbandonDestroyedSpaces));
        }
    }

    private static bool IsNamed(SimulatedProcess process) => process.Core.Configuration.Find(process.Id) is not null;

    // If all nodes moved while one was cut off, and that node moved, too, it knows only old addresses, and no other node knows its new one.
    private void HelpLostNodes()
    {
        if (cluster.Machines.All(machine => machine.Port == SimulatedMachine.FirstPort))
        {
            return;
        }

        foreach (var machine in cluster.Machines.Where(machine => machine.Process is { Views.Current.IsReady: false }))
        {
            cluster.Log($"{machine.Name} is started anew with the addresses of now");

            // If a node has founded the cluster alone, its configuration file names no other node.
            machine.MustJoin |= cluster.Plan.Membership.Founders == 1;
            cluster.Crash(machine);
            cluster.Start(machine);
        }
    }

    private bool IsNonMember(SimulatedMachine machine) => cluster.Rules.Raft.Configurations.Committed?.Find(machine.Node) is null;

    private void BringBack(SimulatedMachine machine)
    {
        if (machine.IsRunning)
        {
            return;
        }

        if (random.Chance(Plan.EmptyDirectoryRate) && machine.HasData && cluster.QuorumGuard.MayLose(machine))
        {
            cluster.Log($"the directory of {machine.Name} is emptied");
            machine.Wipe();
        }

        cluster.Start(machine);
    }

    private void Ask()
    {
        var drawn = random.Weighted(Plan.Weights);
        var machine = random.Pick(cluster.Machines);
        if (drawn < 0 || machine.Process is not { Driver: not null, IsStopping: false } process)
        {
            return;
        }

        switch ((OperatorRequest)drawn)
        {
            case OperatorRequest.Leave when !process.IsLeaving && cluster.QuorumGuard.MayRemove(machine.Node):
                Leave(process);
                break;
            case OperatorRequest.Remove:
                var victim = random.Pick(cluster.Machines);
                if (cluster.QuorumGuard.MayRemove(victim.Node) && process.Core.Configuration.Find(victim.Node) is not null)
                {
                    Remove(process, victim);
                }

                break;
            case OperatorRequest.Transfer:
                Transfer(process);
                break;
            case OperatorRequest.Move:
                Move(process);
                break;
        }
    }

    private void Leave(SimulatedProcess process)
    {
        cluster.Log($"{process} is asked to leave");
        var hasLed = process.IsLeader;
        process.IsLeaving = true;
        BeginRemoval(process.Id, process, out var end);
        process.Remove(new RemoveMember(Name: null, OnlyIfFailed: false, Force: random.Chance(ForceRate)), ended =>
        {
            if (ended.Failure is { } failure)
            {
                process.IsLeaving = false;
                cluster.Log($"{process} has not left: {failure.Message}");
                CountRefusal(failure);
                end();
                return;
            }

            cluster.Log($"{process} has left");
            cluster.Situations.Count(hasLed ? Situation.LeaderLeft : Situation.NodeLeft);
            process.Machine.MustJoin = true;
            cluster.WhenEnded(process, () => OnRemoved(process.Machine));
            cluster.Stop(process.Machine);
            end();
        });
    }

    private void Remove(SimulatedProcess process, SimulatedMachine victim)
    {
        cluster.Log($"{process} is asked to have {victim.Name} removed");
        var node = victim.Node;
        BeginRemoval(node, process, out var end);
        process.Remove(new RemoveMember(victim.Name, OnlyIfFailed: !victim.IsRunning, Force: random.Chance(ForceRate)), ended =>
        {
            cluster.Log($"{victim.Name} is removed: {ended.Failure?.Message}");
            CountRefusal(ended.Failure);
            if (ended.Failure is null && victim.Node == node)
            {
                cluster.After(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(2)), () =>
                {
                    // The node may have noticed its removal itself, and may be a member again by now.
                    if (IsNonMember(victim))
                    {
                        OnRemoved(victim);
                    }
                });
            }

            end();
        });
    }

    private void CountRefusal(KevaFailure? failure)
    {
        if (failure is { Error: KevaError.QuorumAtRisk } && failure.Message.Contains("space", StringComparison.Ordinal))
        {
            cluster.Situations.Count(Situation.RemovalRefusedForSpace);
        }
    }

    private void BeginRemoval(NodeId node, SimulatedProcess process, out Action end)
    {
        open++;
        cluster.QuorumGuard.OnRemovalAsked(node);
        var isEnded = false;
        end = () =>
        {
            if (!isEnded)
            {
                isEnded = true;
                open--;
                cluster.After(RequestLifetime, () => cluster.QuorumGuard.OnRemovalEnded(node));
            }
        };
        cluster.WhenEnded(process, end);
    }

    private void Transfer(SimulatedProcess process)
    {
        var voters = process.Core.Configuration.Voters;
        var target = voters.IsEmpty || random.Chance(0.4) ? NodeId.None : random.Pick(voters);
        cluster.Log($"{process} is asked to have {target} lead");
        process.Ask<RaftActor>(new TransferLeadership(target), _ => { });
    }

    // Moves a node to another address. The node is stopped in order or crashes.
    private void Move(SimulatedProcess process)
    {
        var machine = process.Machine;
        cluster.Log($"{machine.Name} is to move");
        cluster.WhenEnded(process, () =>
        {
            if (!machine.IsRunning)
            {
                machine.Move();
                cluster.Situations.Count(Situation.NodeMoved);
                cluster.After(random.Between(TimeSpan.Zero, Plan.MaxAbsence), () => cluster.Start(machine));
            }
        });
        if (random.Chance(0.5))
        {
            cluster.Crash(machine);
        }
        else
        {
            cluster.Stop(machine);
        }
    }
}
