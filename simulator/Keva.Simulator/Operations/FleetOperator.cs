using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Node.Membership.Removals;
using Keva.Raft.Messages;
using Keva.Simulator.World;

namespace Keva.Simulator.Operations;

/// <summary>An operator who reads <c>keva cluster status</c>, and runs only the commands that it names.</summary>
/// <param name="revive">Starts a node that the supervisor has taken away.</param>
internal sealed class FleetOperator(SimulatedCluster cluster, Fleet fleet, Action<SupervisedNode> revive, SeededRandom random)
{
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromMinutes(1);

    /// <summary>The nodes whose removal the operator has asked for.</summary>
    public HashSet<SupervisedNode> Removed { get; } = [];

    /// <summary>Whether exactly the wanted nodes are members, all of them serve, and every group survives a failure.</summary>
    public bool IsHealthy => fleet.Wanted.All(node => node.IsAvailable && IsHealthyFor(node.Machine.Process!.Views.Evaluate()));

    /// <summary>Whether status shows that the node serves, and lists it under <c>may_stop</c>.</summary>
    public bool MayStop(SupervisedNode node) => AskAnyNode() is { IsReady: true } process
        && ReadStatus(process).MayStop.Any(member => member.Id == node.Machine.Node && member.Standing == MemberStanding.Serves);

    /// <summary>Returns whether the status has named a command that the operator could run.</summary>
    public bool FollowAdvice()
    {
        if (AskAnyNode() is not { } process)
        {
            return false;
        }

        var steps = new HealthAdvice(ReadStatus(process)).Steps.ToArray();
        cluster.Log($"the operator reads the status of {process}: {string.Join(" | ", steps)}");
        var hasActed = false;
        foreach (var step in steps)
        {
            foreach (var node in NodesIn(step))
            {
                hasActed |= Follow(step, node, process);
            }
        }

        return hasActed;
    }

    /// <summary>Sends one request to remove a member. Returns the refusal; null if the request was carried out.</summary>
    public KevaFailure? Ask(SimulatedProcess process, RemoveMember request)
    {
        var answers = new List<RemovalEnded>();
        cluster.World.Execute(() => process.Remove(request, answers.Add));
        cluster.World.RunUntil(() => answers.Count > 0 || process.IsEnded, CommandTimeout);
        var failure = answers.Count > 0 ? answers[0].Failure : new KevaFailure(KevaError.OutcomeUnknown, "no answer");
        cluster.Log($"{process} was asked to {request}: {failure?.Message ?? "done"}");
        return failure;
    }

    public string Describe() => $"wanted: {Fleet.NamesOf(fleet.Wanted)}; " + string.Join("; ", cluster.Running.Select(process =>
    {
        var advice = new HealthAdvice(ReadStatus(process));
        return $"{process} ({process.Views.Current.NotReadyReason ?? "ready"}): {advice.Summary}; {string.Join("; ", advice.Steps)}";
    }));

    // The command asks each member directly, too, and does not count on one that gives no answer.
    private OverallHealth ReadStatus(SimulatedProcess process)
    {
        var health = process.Views.Evaluate().Overall;
        var main = health.Main.WithMembers(member => cluster.Running.Any(other => other.Id == member.Id)
            ? member with { Answered = true }
            : member with { Answered = false, Standing = Doubt(member.Standing) });
        return health with { Main = main };

        static MemberStanding Doubt(MemberStanding standing) => standing == MemberStanding.Serves ? MemberStanding.Unknown : standing;
    }

    private SimulatedProcess? AskAnyNode()
    {
        var processes = fleet.Wanted.Select(node => node.Machine.Process).OfType<SimulatedProcess>()
            .Where(process => process is { Gateway: not null, Views.Current.Health.Voters: > 0 })
            .ToArray();
        var ready = Array.FindAll(processes, process => process.IsReady);
        return processes.Length == 0 ? null : random.Pick(ready.Length > 0 ? ready : processes);
    }

    private SupervisedNode[] NodesIn(string step)
    {
        var words = step.Split([' ', ',', ';', ':']);
        return Array.FindAll(fleet.All, node => words.Contains(node.Machine.Name, StringComparer.Ordinal));
    }

    private bool Follow(string step, SupervisedNode node, SimulatedProcess process)
    {
        var name = node.Machine.Name;
        if (node.IsWanted)
        {
            return step.Contains("--cancel", StringComparison.Ordinal) && node.IsAvailable && Removed.Contains(node)
                && Ask(process, new RemoveMember(name, OnlyIfFailed: false, Force: false) { Cancels = true }) is null;
        }

        if (node.Machine.IsRunning)
        {
            return false;
        }

        if (step.Contains("keva cluster down", StringComparison.Ordinal))
        {
            Removed.Add(node);
            if (Ask(process, new RemoveMember(name, OnlyIfFailed: true, Force: false)) is not { Error: KevaError.QuorumAtRisk })
            {
                return true;
            }
        }

        if (!step.StartsWith("start ", StringComparison.Ordinal))
        {
            return false;
        }

        cluster.Log($"the operator starts {name} again");
        cluster.Counts.Revivals++;
        revive(node);
        return true;
    }

    private bool IsHealthyFor(ClusterStatus status)
    {
        var view = status.View;
        var health = status.Overall;
        return view.Members.Count == fleet.Wanted.Length && health.Spaces.Leaving.Count == 0
            && (health.Spare > 0 || fleet.Wanted.Length == 1) && !new HealthAdvice(health).Problems.Any();
    }
}
