using System.Text;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Group;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Simulator.Workload;
using Keva.Simulator.World;
using Keva.Store.Commands;

namespace Keva.Simulator.Faults;

/// <summary>
/// Stages coincidences in a healthy cluster that random faults produce in fewer than one seed of a hundred. The usual rules check the
/// outcome.
/// </summary>
internal sealed class RaftScenarios(SimulatedCluster cluster, SeededRandom random)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);

    private readonly SimulatedClient client = new(0, cluster, cluster.Plan.Workload with { MaximumValueBytes = 16 }, random.Fork());
    private int lastKey = cluster.History.Keys.Count;

    public void RunOne()
    {
        // The most dangerous leader to lose runs an application's singleton, or has a longer election timeout than its followers.
        if ((cluster.Running.FirstOrDefault(process => process.Actors is { HasApplication: true, RunsSingleton: true })
            ?? (cluster.Plan.FirstNodeDelay > TimeSpan.Zero ? cluster.Machines[0].Process : null)) is { } wanted)
        {
            cluster.World.Execute(() => wanted.Ask<RaftActor>(new TransferLeadership(wanted.Id), static _ => { }));
            cluster.World.AdvanceBy(TimeSpan.FromSeconds(1));
        }

        if (cluster.Running.FirstOrDefault(process => process.IsLeader) is { } leader)
        {
            random.Pick<Action<SimulatedProcess>>([CutOff, CutOff, CutOff, RefuseCheckpoints, AnswerFormerProcess])(leader);

            // A write enters the history only when its client has an answer or gives up.
            cluster.World.AdvanceBy(cluster.Plan.Workload.MaxWait);
        }
    }

    /// <summary>
    /// The leader is cut off with a minority. Its clients go on reading, and its log grows. The majority writes, and trims its log.
    /// </summary>
    private void CutOff(SimulatedProcess leader)
    {
        var voters = cluster.Machines.Where(machine => leader.Core.Configuration.IsVoter(machine.Node)).ToArray();
        var minority = voters.OrderBy(machine => machine != leader.Machine).Take((voters.Length - 1) / 2).ToArray();
        var majority = cluster.Machines.Except(minority).ToArray();
        if (minority.Length == 0)
        {
            return;
        }

        cluster.Log($"{leader} is cut off with {minority.Length - 1} followers");
        foreach (var (one, other) in minority.SelectMany(one => majority.Select(other => (one, other))))
        {
            cluster.Network.Cut(one, other);
            cluster.Network.Cut(other, one);
        }

        var (key, isWriting, writes) = (NewKey(), false, 0);
        Repeat(5, () => Enumerable.Range(0, 12).ToList().ForEach(_ => Write(leader.Machine, NewKey())));
        Repeat(150, () =>
        {
            if (leader.IsLeader)
            {
                client.Read(leader.Machine, key, static _ => { }, ReadConsistency.Lease);
                client.Read(minority[^1], key, static _ => { });
            }

            if (!isWriting && writes++ < 45)
            {
                isWriting = true;
                client.Write(majority[0], key, _ => isWriting = false);
            }
        });
        cluster.World.AdvanceBy(leader.Actors is { HasApplication: true } ? cluster.Plan.Settings.Clustering.DownAfter : TimeSpan.Zero);
        cluster.World.Execute(cluster.Network.Restore);
    }

    /// <summary>Keys change again while a slow disk refuses their checkpoint. The node then restarts from the next checkpoint.</summary>
    private void RefuseCheckpoints(SimulatedProcess process)
    {
        var (machine, earlier) = (process.Machine, new Queue<string>());
        cluster.Log($"the checkpoint of {process} is slow and full");
        machine.Checkpoint.IsFull = true;
        machine.Checkpoint.MinimumLatency = machine.Checkpoint.MaximumLatency = 10 * Interval;
        Repeat(40, () =>
        {
            earlier.Enqueue(NewKey());
            Write(machine, earlier.Last());
            Write(machine, earlier.Count > 5 ? earlier.Dequeue() : NewKey());
        });
        machine.RepairDisk();
        cluster.World.AdvanceBy(TimeSpan.FromSeconds(2));
        cluster.World.Execute(() => cluster.Crash(machine));
    }

    /// <summary>While a follower forwards a write, it gets the answer to a barrier that it asked for before its restart.</summary>
    private void AnswerFormerProcess(SimulatedProcess leader)
    {
        foreach (var follower in cluster.Running.Where(process => process != leader).ToArray())
        {
            var late = new ForwardBarrierSet(leader.Core.Term, new ProposalId(1, uint.MaxValue), leader.Core.Log.CommitIndex);
            cluster.After(TimeSpan.FromMilliseconds(1), () => follower.Inbound.OnMessage(leader.Id, GroupId.Zero, late));
            Repeat(1, () => Write(follower.Machine, NewKey()));
            ForwardForFormerTerm(follower, leader);
        }
    }

    /// <summary>A forwarded write arrives after its term, when its node has long told the client that nothing was written.</summary>
    private void ForwardForFormerTerm(SimulatedProcess follower, SimulatedProcess leader)
    {
        var (key, value) = (NewKey(), cluster.History.NextValue());
        var payload = new SetCommand(Encoding.UTF8.GetBytes(key), ClientValue.Make(value, 0)).Encode(new ProposalOrigin(1, (ulong)value));
        var late = new ForwardProposals(new Term(leader.Core.Term.Value - 1), [new Proposal(new ProposalId(1, (ulong)value), payload)]);
        cluster.Rules.Store.OnRefused(key, value);
        Repeat(late.Term > Term.Zero ? 1 : 0, () => leader.Inbound.OnMessage(follower.Id, GroupId.Zero, late));
    }

    private string NewKey() => cluster.History.Key(++lastKey);

    private void Write(SimulatedMachine machine, string key) => client.Write(machine, key, static _ => { });

    private void Repeat(int times, Action action)
    {
        for (; times > 0; times--)
        {
            cluster.World.Execute(action);
            cluster.World.AdvanceBy(Interval);
        }
    }
}
