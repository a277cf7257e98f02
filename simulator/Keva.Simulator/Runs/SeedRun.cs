using Keva.Linearizability;
using Keva.Simulator.Backups;
using Keva.Simulator.Caches;
using Keva.Simulator.Faults;
using Keva.Simulator.Founders;
using Keva.Simulator.Losses;
using Keva.Simulator.Operations;
using Keva.Simulator.Orders;
using Keva.Simulator.Plans;
using Keva.Simulator.Ranges;
using Keva.Simulator.Rollbacks;
using Keva.Simulator.Rules;
using Keva.Simulator.Stalls;
using Keva.Simulator.Transactions;
using Keva.Simulator.Workload;
using Keva.Simulator.World;

namespace Keva.Simulator.Runs;

/// <summary>Runs one seed from its beginning to its end.</summary>
internal static class SeedRun
{
    private const int TraceLines = 60;

    /// <param name="seed">The seed, which determines the whole run.</param>
    /// <param name="trace">Receives a line for each step; null for no trace.</param>
    public static SeedResult Run(int seed, Action<string>? trace = null) => Run(new SimulatedCluster(seed, trace), RunPlan);

    /// <summary>Like <see cref="Run(int, Action{string})"/>, for the run that the seed stands for with <c>--operations</c>.</summary>
    public static SeedResult RunOperations(int seed, Action<string>? trace = null) =>
        Run(new SimulatedCluster(seed, trace, SimulationPlan.OfOperations(seed)), RunPlan) with { HasOperations = true };

    /// <summary>Runs a script on a new cluster, and turns a broken rule or an exception into a result.</summary>
    public static SeedResult Run(SimulatedCluster cluster, Action<SimulatedCluster> script)
    {
        string? failure = null;
        string? rule = null;
        try
        {
            RealTimerRule.Check(() => script(cluster));
        }
        catch (BrokenRuleException broken)
        {
            (failure, rule) = (broken.Message, broken.Rule);
        }
        catch (Exception exception)
        {
            (failure, rule) = (exception.ToString(), exception.GetType().Name);
        }

        cluster.Age?.CountPassedLimits();
        var counts = cluster.Counts;
        counts.Elections = cluster.Rules.Raft.Elections;
        counts.Operations = cluster.History.Served + cluster.History.Refused + cluster.History.Open;
        counts.Steps = cluster.World.Steps;
        counts.SimulatedTime = cluster.World.Now;
        return new SeedResult(
            cluster.Seed,
            rule,
            failure,
            failure is null ? [] : [.. cluster.Trace.Last(TraceLines)],
            cluster.World.Fingerprint,
            counts,
            cluster.Situations,
            cluster.History.Served,
            cluster.History.Open);
    }

    private static void RunPlan(SimulatedCluster cluster)
    {
        var random = cluster.Random.Fork();
        cluster.Log(cluster.Plan.ToString());
        if (cluster.Plan.Operations is { } operations)
        {
            cluster.Log(operations.ToString());
            new OperationsRun(cluster, operations, random).Run();
        }
        else if (cluster.Plan.Loss is { } loss)
        {
            new LossRun(cluster, loss, random).Run();
        }
        else if (cluster.Plan.Rollback is { CopiesInElection: true } split)
        {
            new SplitHistoryRun(cluster, split, random).Run();
        }
        else if (cluster.Plan.Rollback is { } rollback)
        {
            new RollbackRun(cluster, rollback, random).Run();
        }
        else if (cluster.Plan.Founders is { } founders)
        {
            new FounderRun(cluster, founders, random).Run();
        }
        else if (cluster.Plan.Cache is { } cache)
        {
            new CacheRun(cluster, cache, random).Run();
        }
        else if (cluster.Plan.Stalls is { } stalls)
        {
            new StallRun(cluster, stalls, random).Run();
        }
        else if (cluster.Plan.Ranges is { } ranges)
        {
            new RangeRun(cluster, ranges, random).Run();
        }
        else if (cluster.Plan.Order is { } order)
        {
            new OrderRun(cluster, order, random).Run();
        }
        else if (cluster.Plan.Transactions is { } transactions)
        {
            new TransactionRun(cluster, transactions, random).Run();
        }
        else if (cluster.Plan.Backups is { } backups)
        {
            new BackupRun(cluster, backups, random).Run();
        }
        else
        {
            RunWithFaults(cluster, random);
        }
    }

    private static void RunWithFaults(SimulatedCluster cluster, SeededRandom random)
    {
        foreach (var machine in cluster.Machines)
        {
            cluster.After(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(1)), () => cluster.Start(machine));
            machine.RepairDisk();
        }

        var workload = cluster.Plan.Workload;
        var clients = Enumerable.Range(1, workload.Clients)
            .Select(number => new SimulatedClient(number, cluster, workload, random.Fork()))
            .ToList();
        if (workload.HasResidentReaders)
        {
            clients.AddRange(cluster.Machines.Select(machine =>
                new SimulatedClient(workload.Clients + machine.Number, cluster, workload.ForResidentReader(), random.Fork(), machine)));
        }

        foreach (var client in clients)
        {
            client.Start();
        }

        for (var number = 0; number < workload.Watchers; number++)
        {
            new SimulatedWatcher(cluster, cluster.FeatureRandom.Fork()).Start();
        }

        for (var number = 1; number <= workload.Lockers; number++)
        {
            new SimulatedLockClient(number, cluster, cluster.FeatureRandom.Fork()).Start();
        }

        for (var number = 0; number < workload.BulkClients; number++)
        {
            new SimulatedBulkClient(cluster, cluster.FeatureRandom.Fork()).Start();
        }

        if (cluster.Plan.HasSpace)
        {
            StartSpaces(cluster);
        }
        else if (cluster.Plan.Moves is { } moves)
        {
            StartMoves(cluster, moves, cluster.Rules.Moves!);
        }

        var faults = new FaultInjector(cluster, random.Fork());
        cluster.TargetedFaults = new TargetedFaults(cluster, faults, random.Fork());
        faults.Start();
        new ActorDelays(cluster, new SeededRandom(cluster.Seed ^ 0x1a7e)).Start();
        cluster.Operators = new Operators(cluster, random.Fork());
        cluster.Operators.Start();
        cluster.World.AdvanceBy(cluster.Plan.Duration);
        foreach (var client in clients)
        {
            client.Stop();
        }

        cluster.Spaces.ForEach(space => space.Stop());
        new LivenessChecker(cluster, random.Fork()).Run();

        // Changes to the table of spaces also use revisions of group 0, so some revisions are missing in the history.
        CheckHistories(cluster, hasAllRevisions: cluster.Plan is { HasSpace: false, Moves: null });
    }

    public static void CheckHistories(SimulatedCluster cluster, bool hasAllRevisions)
    {
        CheckHistory(cluster.History.Operations, startRevision: cluster.Plan.Age?.Revision ?? 0, hasAllRevisions);
        foreach (var ofSpace in cluster.Spaces)
        {
            foreach (var (space, operations) in ofSpace.Requests.Histories)
            {
                CheckHistory(operations, space.Start.Revision, hasAllKeys: false);
            }
        }
    }

    private static void StartMoves(SimulatedCluster cluster, MovePlan plan, MoveRules rules)
    {
        const int Clients = 5;
        var random = cluster.FeatureRandom.Fork();
        var admin = new MoveOperator(cluster, plan, random.Fork());
        cluster.MoveFaults = new MoveFaults(cluster, plan, random.Fork(), admin.Ask);
        cluster.SpaceFaults = plan.HasSpaceFaults ? new SpaceFaults(cluster, SpacePlan.Draw(random), random.Fork()) : null;
        admin.Start();
        for (var number = 0; number < Clients; number++)
        {
            new MoveClient(cluster, plan, rules, random.Fork()).Start();
        }

        new MoveBatchClient(cluster, rules, random.Fork()).Start();
        foreach (var prefix in new[] { random.Pick(MovingKeys.All), random.Pick(MovingKeys.All), random.Pick(MovingKeys.Stems) })
        {
            new MoveWatcher(cluster, rules, random.Fork(), prefix).Start();
        }

        foreach (var prefix in new[] { "", MovingKeys.Orders, random.Pick([MovingKeys.Orders, MovingKeys.Users, .. MovingKeys.Stems]) })
        {
            new OrderWatcher(cluster, cluster.Rules.Order!, random.Fork(), prefix).Start();
        }

        cluster.StaleMoveRequests = new StaleMoveRequests(cluster, plan, rules, random.Fork());
        cluster.MoveScenarios = new MoveScenarios(cluster, admin, random.Fork());
    }

    private static void StartSpaces(SimulatedCluster cluster)
    {
        var random = new SeededRandom(cluster.Seed ^ 0x5bace);
        var plan = SpacePlan.Draw(random);
        cluster.Log(plan.ToString());
        cluster.SpaceFaults = new SpaceFaults(cluster, plan, random.Fork());
        foreach (var (prefix, clients) in new[] { ("space/", 4), ("second/", 1), ("third/", 1) })
        {
            cluster.Spaces.Add(new SpaceClients(cluster, plan, cluster.FeatureRandom.Fork(), prefix, clients));
        }

        cluster.Spaces.ForEach(space => space.Start());
        new SpaceWatcher(cluster, random.Fork()).Start();
    }

    private static void CheckHistory(IReadOnlyList<Operation> operations, long startRevision, bool hasAllKeys)
    {
        var result = LinearizabilityChecker.Check(operations);
        if (result.Verdict != Verdict.Ok)
        {
            throw new BrokenRuleException("linearizability", result.ToString());
        }

        result = RevisionCheck.Check(operations, hasAllKeys, startRevision);
        if (result.Verdict != Verdict.Ok)
        {
            throw new BrokenRuleException("strict serializability", result.ToString());
        }
    }
}
