using Keva.Node.Memory;
using Keva.Serf;
using Keva.Simulator.Plans;
using Keva.Simulator.Rules;
using Keva.Simulator.Workload;
using Keva.Simulator.World;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Faults;

/// <summary>
/// The end of a run. All faults have ended. Within a limited time, the cluster must have a leader, serve reads and writes through every
/// node, and have equal copies of the data. A node that has lost its data must rejoin as a new member and replace its old entry.
/// </summary>
internal sealed class LivenessChecker(SimulatedCluster cluster, SeededRandom random)
{
    private const string Progress = "progress after healing";

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan StablePeriod = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(10);

    private static readonly TimeSpan TimeBeforeHelp = TimeSpan.FromSeconds(20);

    // If a node has moved, other nodes accept its new address only after gossip has given up the old one. That takes long if only one node
    // suspects the old address.
    private TimeSpan MembershipTimeout
    {
        get
        {
            var gossip = cluster.Plan.Settings.Gossip;
            var longestSuspicion = new GossipTiming().SuspicionMaxTimeoutMultiplier * gossip.SuspicionMultiplier * gossip.ProbeInterval;
            return MaxWait + longestSuspicion + gossip.DeadNodeReclaimTime;
        }
    }

    // A node without data receives a snapshot, and each chunk of it takes time on the disks of both nodes.
    private TimeSpan MaxWaitForSnapshot
    {
        get
        {
            var maxChunks = Machines.Max(machine => machine.Checkpoint.RecordCount);
            return MaxWait + (2 * maxChunks * cluster.Plan.Disk.MaximumCheckpointStep);
        }
    }

    // With the smallest pages, each record takes a commit in two groups, and each commit two syncs. The mover then rests as long again.
    private TimeSpan MaxWaitForMove
    {
        get
        {
            var records = cluster.Rules.Spaces.States.Append(cluster.Rules.Store.State).Sum(state => state.From(default).Count());
            return MembershipTimeout + MaxWait + (8 * records * cluster.Plan.Disk.MaximumSync);
        }
    }

    private SimulatedClient Prober { get; } = new(0, cluster, cluster.Plan.Workload with { MaxWait = TimeSpan.FromSeconds(8) }, random);

    private IReadOnlyList<SimulatedMachine> Machines => cluster.Machines;

    public void Run()
    {
        Heal();
        Await("operators' requests end", () => !cluster.Operators!.AreBusy);
        cluster.World.Execute(cluster.Operators!.CancelRemovals);
        if (!cluster.World.RunUntil(IsEveryNodeReady, TimeBeforeHelp))
        {
            cluster.World.Execute(cluster.Operators!.HelpWaitingNodes);
        }

        Await("every node is ready", MaxWaitForSnapshot, IsEveryNodeReady);

        // A node that was ready before it fell behind stays ready while it receives a snapshot.
        foreach (var machine in Machines)
        {
            RetryUntilDone(
                machine,
                $"a write through {machine.Name}",
                done => Prober.Write(machine, cluster.History.Key(0), done),
                MaxWaitForSnapshot);
        }

        foreach (var key in cluster.History.Keys.ToArray())
        {
            foreach (var machine in Machines)
            {
                RetryUntilDone(machine, $"a read of {key} through {machine.Name}", done => Prober.Read(machine, key, done));
            }
        }

        if (cluster.Plan.Moves is { } moves)
        {
            // The other runs test the rest. With many groups, that would take long.
            CheckMove(moves, cluster.Rules.Moves!);
            AwaitEqualReplicas();
            AwaitMembership();
            return;
        }

        CheckSpaces();
        AwaitEqualReplicas();
        AwaitMembership();
        ChangeLeader();
        AwaitMembership();
        new PlannedRestarts(cluster, random).Run();
        AwaitMembership();
        new PlannedRepairs(cluster, random, AwaitMembership).Run();
        CheckStableLeader();

        // Runs with spaces have scenarios of their own, and take long enough.
        if (cluster.Spaces.Count == 0)
        {
            cluster.IsStable = false;
            new RaftScenarios(cluster, random).RunOne();
            Await("every node is ready after the drill", MaxWaitForSnapshot, IsEveryNodeReady);
            AwaitEqualReplicas();
            CheckRelay();
        }
    }

    private void CheckRelay()
    {
        if (Machines.Count >= 3 && cluster.Seed % 3 == 0)
        {
            new RelayScenario(cluster, random).Run(machine => RetryUntilDone(
                machine,
                $"a write through {machine.Name} behind a cut link",
                done => Prober.Write(machine, cluster.History.Key(0), done),
                MaxWaitForSnapshot));
        }
    }

    private void CheckSpaces()
    {
        if (cluster.Spaces.Any(space => !space.HasMajority))
        {
            cluster.Counts.SkippedChecks = 1;
        }

        foreach (var space in cluster.Spaces.Where(space => space.HasMajority))
        {
            Await("the space has its members", MembershipTimeout, () => space.IsInOrder, space.Describe);

            // An operator may have begun to delete it before.
            foreach (var machine in space.Space is null ? [] : Machines)
            {
                RetryUntilDone(machine, $"a write to the space through {machine.Name}", done => space.Write(machine, done));
            }
        }
    }

    private void CheckMove(MovePlan plan, MoveRules rules)
    {
        var spaces = cluster.Rules.Spaces;
        if (spaces.Table.All.Any(space => !new SpaceHealth(cluster, space).HasMajority))
        {
            cluster.Counts.SkippedChecks = 1;
            return;
        }

        Await("the move ends", MaxWaitForMove, () => spaces.IsMoveOver, DescribeMove);
        cluster.MoveScenarios!.RunOne(isBegun =>
            Await("the move of a drill ends", MaxWaitForMove, () => isBegun() && spaces.IsMoveOver, DescribeMove));
        Await("no key stays held", MaxWaitForMove, () => spaces.States.All(state => state.Rounds.Hold is null), DescribeMove);
        rules.CheckStorage([cluster.Rules.Store.State, .. spaces.States]);
        var client = new MoveClient(cluster, plan, rules, random);
        RetryUntilDone(Machines[0], "a list of the moved keys", done => client.List(Machines[0], "", done));
        foreach (var key in MovingKeys.Under(""))
        {
            var (writer, reader) = (random.Pick(Machines), random.Pick(Machines));
            RetryUntilDone(writer, $"a write of {MovingKeys.All[key]} through {writer.Name}", done => client.Set(writer, key, done));
            RetryUntilDone(reader, $"a read of {MovingKeys.All[key]} through {reader.Name}", done => client.Read(reader, key, done));
        }
    }

    private string DescribeMove() => $"group 0 has {cluster.Rules.Spaces.Table.StoredLayout}; " + string.Join(
        "; ",
        cluster.Rules.Spaces.Table.All.Zip(cluster.Rules.Spaces.States, (space, state) =>
            $"{new SpaceHealth(cluster, space).Describe()}, "
            + $"with layout {state.Spaces.StoredLayout?.Number} {state.Spaces.StoredLayout?.Slice}"));

    private bool IsEveryNodeReady() => Machines.All(machine => machine.Process is { Views.Current.IsReady: true });

    private void AwaitEqualReplicas() =>
        Await("all copies are equal", () =>
            Machines.All(machine => machine.Process is { State: { } state } && state.AppliedIndex == cluster.Rules.Raft.Committed.Value));

    /// <summary>
    /// Waits until all nodes are members, enough of them vote, and each node sees in the gossip that all others are alive.
    /// </summary>
    private void AwaitMembership()
    {
        var voters = Math.Min(Machines.Count, cluster.Plan.Settings.Membership.Voters);
        Await("every node is a member", MembershipTimeout, () =>
            cluster.Rules.Raft.Configurations.Committed is { IsJoint: false } configuration
                && configuration.Members.Length == Machines.Count
                && configuration.Voters.Length >= voters
                && Machines.All(machine => machine.Process is { Driver: not null } process
                    && process.Core.Configuration.Equals(configuration)
                    && configuration.Find(machine.Node) is { } member
                    && member.PeerAddress == machine.PeerAddress.ToString()));
        Await(
            "gossip sees every node alive",
            MembershipTimeout,
            () => Machines.All(machine => machine.Process is { } process && SeesAll(process)),
            DescribeGossip);
    }

    // Checks what gossip has reported to the node. The node's answers to users contain the same.
    private bool SeesAll(SimulatedProcess process) =>
        Machines.All(other => process.Gossiped.Any(peer =>
            peer.Node == other.Node
            && peer.PeerAddress == other.PeerAddress.ToString()
            && peer.Status == MemberStatus.Alive
            && !peer.IsJoining))
            && process.Gossiped.All(peer => peer.Status != MemberStatus.Failed);

    /// <summary>
    /// Ends the leader while other nodes have requests in flight. The next leader must serve these requests, so that their clients notice
    /// nothing.
    /// </summary>
    private void ChangeLeader()
    {
        Await("the nodes know that the healing has lifted their limits", KnowsNoLimits);
        var settings = cluster.Plan.Settings;
        var leader = cluster.Running.Single(process => process.IsLeader);
        var others = Machines.Where(machine => machine != leader.Machine).ToArray();
        var mayStillWait = settings.Http.LeaderWait >= 5 * cluster.Plan.MaxElectionTimeout;
        if (!mayStillWait || others.Length <= cluster.Machines.Count / 2)
        {
            return;
        }

        const long LargestWrite = 1 << 20;
        var failed = new List<(SimulatedMachine Machine, string What)>();
        var waiting = 0;
        var snapshots = others.ToDictionary(machine => machine, machine => machine.Snapshots);
        void Ask(SimulatedMachine machine, string what, Action<Action<bool>> request)
        {
            waiting++;
            cluster.After(random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(200)), () => request(isDone =>
            {
                waiting--;
                if (!isDone)
                {
                    failed.Add((machine, what));
                }
            }));
        }

        var key = random.Pick(cluster.History.Keys);
        foreach (var machine in others)
        {
            Ask(machine, "a read", done => Prober.Read(machine, key, done));
            Ask(machine, "a read", done => Prober.Read(machine, key, done));
        }

        // With small limits, a node may be too busy for more than one write. A new leader may even refuse that one, because it also writes
        // an entry of its own.
        var writer = random.Pick(others);
        if (Math.Min(settings.Raft.MaxUncommittedBytes, settings.Http.MaxQueuedBytes) >= LargestWrite)
        {
            Ask(writer, "a write", done => Prober.Write(writer, key, done));
        }

        cluster.After(random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(200)), () => End(leader));
        Await("an answer to each request", () => waiting == 0 && leader.IsEnded);
        Await("every node is ready again", () => Machines.All(machine => machine.Process is { Views.Current.IsReady: true }));
        AwaitEqualReplicas();

        // A node refuses reads while it loads a snapshot. If the snapshot covers the entry of its own write, the node cannot know whether
        // the write took effect, and says so.
        Require(
            failed.TrueForAll(request => request.Machine.Snapshots != snapshots[request.Machine]),
            "a change of leader fails no request",
            $"{string.Join(", ", failed.Select(request => $"{request.What} through {request.Machine.Name}"))}: {Describe()}");
    }

    private bool KnowsNoLimits() => cluster.Running.SelectMany(process => process.Views.Current.Members)
        .All(member => member.Capacity is not { } capacity || capacity.MaxBytes == MemoryBudgets.Unlimited.MaxDataBytes);

    private void End(SimulatedProcess process)
    {
        if (random.Chance(0.5))
        {
            cluster.Crash(process.Machine);
        }
        else
        {
            cluster.Stop(process.Machine);
        }
    }

    public void Heal()
    {
        cluster.IsHealed = true;
        cluster.Log("all is healed");
        cluster.Network.MakeReliable();
        cluster.Network.Restore();
        foreach (var machine in cluster.Machines)
        {
            machine.RepairDisk();
            if (machine.Damage is not null)
            {
                // An operator sees why the node does not start, and empties its directory.
                cluster.Crash(machine);
                machine.Wipe();
            }

            if (machine.Process is { } process)
            {
                process.Resume();
                process.Memory.Budgets = cluster.BudgetsOf(machine);
                process.Host.ClockDriftPartsPerMillion = 0;
            }

            cluster.Start(machine);
            KeepRunning(machine);
        }
    }

    // A node may still stop, because it was told to or because it has just failed. Start it again, as an operator would.
    private void KeepRunning(SimulatedMachine machine)
    {
        if (machine.Process is { } process)
        {
            cluster.WhenEnded(process, () =>
            {
                cluster.Start(machine);
                KeepRunning(machine);
            });
        }
    }

    private void Await(string what, Func<bool> condition) => Await(what, MaxWait, condition);

    private void Await(string what, TimeSpan timeLimit, Func<bool> condition, Func<string>? describe = null)
    {
        if (!cluster.World.RunUntil(condition, timeLimit))
        {
            throw new BrokenRuleException(
                Progress,
                $"{what} within {timeLimit.TotalSeconds:0} s: "
                + $"{(describe is null ? $"{Describe()}; in gossip {DescribeGossip()}; {DescribeSpaces()}" : describe())}");
        }
    }

    private string DescribeSpaces() =>
        string.Join("; ", cluster.Rules.Spaces.Table.All.Select(space => new SpaceHealth(cluster, space).Describe()));

    private string DescribeGossip() =>
        string.Join("; ", Machines.Select(machine => machine.Process is not { } process
            ? $"{machine.Name} is down"
            : SeesAll(process)
                ? $"{process} sees all"
                : $"{process} of {machine.Node} sees "
                    + string.Join(", ", process.Gossiped.Select(peer =>
                        $"{peer.Name} {peer.Node} {peer.PeerAddress} {peer.Status}{(peer.IsJoining ? " joining" : "")}"))));

    /// <summary>Repeats a request until it succeeds. A node may refuse requests for a short time after the healing.</summary>
    private void RetryUntilDone(SimulatedMachine machine, string what, Action<Action<bool>> request, TimeSpan? timeout = null)
    {
        var limit = timeout ?? MaxWait;
        var deadline = cluster.World.Now + limit;
        bool? isDone = null;
        do
        {
            Require(cluster.World.Now < deadline, Progress, $"{what} within {(int)limit.TotalSeconds} s: {Describe()}");
            isDone = null;
            var begin = cluster.World.Now;
            cluster.World.Execute(() => request(done => isDone = done));
            cluster.World.RunUntil(() => isDone is not null, MaxWait);
            if (isDone == false && cluster.World.Now == begin)
            {
                // A node that is down refuses at once. Without this step, the deadline would never come.
                cluster.World.AdvanceBy(RetryInterval);
            }
        }
        while (isDone != true);
    }

    /// <summary>Checks that there is no election while nothing goes wrong.</summary>
    private void CheckStableLeader()
    {
        // A leader that has just been resumed has not yet heard of its successor.
        Await("one node leads", () => cluster.Running.Count(process => process.IsLeader) == 1);
        var leader = cluster.Running.Single(process => process.IsLeader);
        var term = leader.Core.Term;
        cluster.IsStable = true;
        cluster.World.AdvanceBy(StablePeriod);
        Require(
            leader.IsLeader && Machines.All(machine => machine.Process!.Core.Term == term),
            "peace after healing",
            $"{leader} led term {term}; now {Describe()}");

        // A suspicion from before the healing may still expire during this time. The suspected node then objects.
        AwaitMembership();
    }

    private string Describe() =>
        string.Join("; ", cluster.Machines.Select(machine => machine.Process is not { } process
            ? $"{machine.Name} is down"
            : process.Driver is null
                ? $"{process}: {process.Views.Current.NotReadyReason}"
                : $"{process}: {process.Core.Role} of term {process.Core.Term}, log to {process.Core.Log.LastEntry}, "
                    + $"commit {process.Core.Log.CommitIndex}, uses {ConfigurationRules.Describe(process.Core.Configuration)}, "
                    + $"applied {process.State?.AppliedIndex}, "
                    + $"{(process.Views.Current.IsReady ? "ready" : process.Views.Current.NotReadyReason)}"));
}
