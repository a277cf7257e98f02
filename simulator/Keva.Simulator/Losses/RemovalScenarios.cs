using Keva.Api;
using Keva.Node.Gateway;
using Keva.Node.Membership.Removals;
using Keva.Node.Services.Operations;
using Keva.Simulator.Situations;
using Keva.Simulator.World;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Losses;

/// <summary>Removes members at the worst moments. The answer to each removal must be true.</summary>
internal sealed class RemovalScenarios(SimulatedCluster cluster, OperatorTerminal terminal, SeededRandom random)
{
    private static readonly TimeSpan MaxGap = TimeSpan.FromMilliseconds(60);
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(15);

    private readonly List<(SimulatedMachine Machine, KevaFailure? Failure)> answers = [];

    private SimulatedProcess Leader => cluster.Running.First(process => process.IsLeader);

    /// <summary>The rules for the table of spaces check the groups that are founded meanwhile.</summary>
    public void RemoveBesideFounding()
    {
        var machines = cluster.Machines.OrderBy(_ => random.Fraction()).ToArray();
        var spread = new SpreadRequest { Prefix = "a/", Parts = machines.Length };
        Func<OperatorServices, Task<KevaFailure?>> found = random.Chance(0.5)
            ? async services => (await services.Layouts.SpreadAsync(spread)).Failure
            : services => services.Spaces.CreateAsync("new/"u8.ToArray(), force: true, movesKeys: false, replicas: 3);
        cluster.After(Gap(), () => machines[0].Process!.TryOperate(found, failure => cluster.Log($"founding: {failure?.Message}")));
        cluster.After(Gap(), () => Remove(machines[1].Process!, machines[^1]));
        cluster.After(Gap(), () => Remove(machines[2].Process!, machines[^2]));
        terminal.Await("answers to both removals", () => answers.Count == 2);
        CheckAnswers();
    }

    public void RemoveWithoutMajority()
    {
        var leader = Leader;
        var others = cluster.Running.Where(process => process != leader).OrderBy(_ => random.Fraction()).ToList();
        var paused = others[..^1];
        var leaving = others[^1].Machine;
        cluster.After(Gap(), () => Remove(leader, leaving));

        // A new leader keeps the member unless the removal's last entry is in its log. So some seeds lose the majority only then.
        if (random.Chance(0.5))
        {
            terminal.Await("the removal's last entry", () => answers.Count == 1 || leader.Core.Configuration.Find(leaving.Node) is null);
        }

        cluster.World.Execute(() => paused.ForEach(process => process.Host.Pause()));
        terminal.Await("an answer to the removal", () => answers.Count == 1);
        cluster.World.Execute(() => paused.ForEach(process => process.Resume()));
        CheckAnswers();
    }

    private TimeSpan Gap() => random.Between(TimeSpan.Zero, MaxGap);

    private void Remove(SimulatedProcess asked, SimulatedMachine machine) =>
        asked.Remove(new RemoveMember(machine.Name, OnlyIfFailed: false, Force: true), ended => answers.Add((machine, ended.Failure)));

    private void CheckAnswers()
    {
        cluster.World.AdvanceBy(SettleTime);
        foreach (var (machine, failure) in answers)
        {
            cluster.Log($"{machine.Name} was to be removed: {failure?.Message}");
            var isMember = Leader.Core.Configuration.Find(machine.Node) is not null;
            if (failure is { Error: KevaError.OutcomeUnknown })
            {
                cluster.Situations.Count(Situation.RemovalOfUnknownOutcome);
                continue;
            }

            Require(
                isMember == failure is not null,
                "the answer to a removal is true",
                $"{machine.Name} is {(isMember ? "a" : "no")} member after the answer: {failure?.Message ?? "done"}");
        }
    }
}
