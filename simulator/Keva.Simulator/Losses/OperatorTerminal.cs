using Keva.Node.Gateway;
using Keva.Node.Membership.Removals;
using Keva.Node.Recovery.Executor;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Recovery.Replicas;
using Keva.Node.Services.Operations;
using Keva.Simulator.Actors;
using Keva.Simulator.World;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Losses;

/// <summary>Gives one command after the other, and lets the simulation run until each has ended.</summary>
internal sealed class OperatorTerminal(SimulatedCluster cluster)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(3);

    private readonly InlineContext context = new(cluster.World);

    public TimeProvider Clock { get; } = cluster.World.AddHost("operator").TimeProvider;

    /// <summary>Runs code on the operator's machine.</summary>
    public T Run<T>(string what, Func<Task<T>> call) => Await<T>(what, done => context.Run(call, done));

    /// <summary>Returns false if the code has not ended in time.</summary>
    public bool TryRun(Func<Task> call, TimeSpan within)
    {
        var isDone = false;
        cluster.World.Execute(() => context.Run(
            async () =>
            {
                await call();
                return true;
            },
            _ => isDone = true));
        return cluster.World.RunUntil(() => isDone, within);
    }

    public T Ask<T>(SimulatedProcess node, string what, Func<OperatorServices, Task<T>> call)
    {
        Await($"{node} takes requests", () => node.Gateway is not null);
        return Await<T>($"{what} on {node}", done => node.TryOperate(call, done));
    }

    /// <summary>Asks a node for a change. Returns false if the node refuses.</summary>
    public bool Change(SimulatedProcess node, string what, Func<OperatorServices, Task<KevaFailure?>> call)
    {
        var failure = Ask(node, what, call);
        cluster.Log($"{node} was asked to {what}: {failure?.Message ?? "done"}");
        return failure is null;
    }

    /// <summary>Runs a command's step in a cluster. Returns false if the cluster refuses.</summary>
    public bool TryRepair(string what, Func<Task> step)
    {
        var refusal = Run(what, async () =>
        {
            try
            {
                await step();
                return null;
            }
            catch (ClusterRecoveryException exception)
            {
                return exception.Message;
            }
        });
        cluster.Log($"{what}: {refusal ?? "done"}");
        return refusal is null;
    }

    /// <summary>Takes one step without a plan, as <c>keva space rebuild</c> does. Returns false if the cluster refuses.</summary>
    public bool TryTake(RepairStep.InCluster step, SimulatedProcess node)
    {
        using var executor = CreateExecutor();
        return TryRepair($"{step}", () => executor.TakeAsync(step, SimulatedOperatorMachine.ClusterOf(node), CancellationToken.None));
    }

    /// <summary>Takes one step without a plan, as <c>keva cluster recover</c> does.</summary>
    public DirectoryOutcome Take(RepairStep.InDirectory step, SimulatedMachine machine)
    {
        using var executor = CreateExecutor();
        return Run($"{step}", () => executor.TakeAsync(step, new SimulatedRepairDirectory(cluster, machine)));
    }

    public KevaFailure? Remove(SimulatedProcess node, RemoveMember request)
    {
        var failure = Await<RemovalEnded>($"the removal of {request.Name}", done => node.Remove(request, done)).Failure;
        cluster.Log($"{node} was asked to remove {request.Name}: {failure?.Message ?? "done"}");
        return failure;
    }

    public void Await(string what, Func<bool> condition) => Require(
        cluster.World.RunUntil(condition, MaxWait), "procedures end", $"{what} within {MaxWait.TotalSeconds} s: {Describe()}");

    private RepairExecutor CreateExecutor() => new(
        RepairMode.ByHand, name => throw new FileNotFoundException(name.Place), () => (ulong)cluster.FeatureRandom.NextId(), Clock);

    private T Await<T>(string what, Action<Action<T>> begin)
    {
        var answers = new List<T>();
        cluster.World.Execute(() => begin(answers.Add));
        Await(what, () => answers.Count > 0);
        return answers[0];
    }

    private string Describe() => string.Join("; ", cluster.Running.Select(process =>
        $"{process}: {process.Views.Current.NotReadyReason ?? "ready"}, leader {process.Views.Current.LeaderMember?.Name}, "
        + $"layout {process.Spaces.Table.StoredLayout}, "
        + string.Join(", ", process.Views.Evaluate().Spaces.Select(space => $"{space.Prefix} {space.Replicas}"))));
}
