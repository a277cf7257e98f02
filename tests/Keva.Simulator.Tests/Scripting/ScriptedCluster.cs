using Keva.Node.Gateway;
using Keva.Simulator.Losses;
using Keva.Simulator.World;

namespace Keva.Simulator.Tests.Scripting;

/// <summary>The cluster of a <see cref="Story"/>. Simulated time passes only while a step waits for something.</summary>
internal sealed class ScriptedCluster
{
    private ScriptedCluster(SimulatedCluster simulated)
    {
        Simulated = simulated;
        Terminal = new OperatorTerminal(simulated);
        ScriptedNode[] all = [.. simulated.Machines.Select(machine => new ScriptedNode(this, machine))];
        (Nodes, Joiners) = (all[..simulated.Plan.Membership.Founders], all[simulated.Plan.Membership.Founders..]);
    }

    public SimulatedCluster Simulated { get; }

    public OperatorTerminal Terminal { get; }

    /// <summary>The founders.</summary>
    public ScriptedNode[] Nodes { get; }

    public ScriptedNode[] Joiners { get; }

    public ScriptedNode[] Running => [.. Nodes.Concat(Joiners).Where(node => node.IsRunning)];

    public TimeSpan Now => Simulated.World.Now;

    /// <summary>The leader of the main group, once all running nodes agree on it.</summary>
    public ScriptedNode Leader => LeaderOf(Running);

    public ScriptedNode Follower => AllBut(Leader)[0];

    public static ScriptedCluster Found(SimulatedCluster simulated)
    {
        var cluster = StartFounders(simulated);
        cluster.WaitUntilReady();
        return cluster;
    }

    /// <summary>Returns before the founders have formed their cluster.</summary>
    public static ScriptedCluster StartFounders(SimulatedCluster simulated)
    {
        var cluster = new ScriptedCluster(simulated);
        foreach (var machine in simulated.Machines)
        {
            machine.RepairDisk();
        }

        cluster.Start(cluster.Nodes);
        return cluster;
    }

    /// <summary>The running nodes without these.</summary>
    public ScriptedNode[] AllBut(params ScriptedNode[] nodes) => [.. Running.Except(nodes)];

    /// <summary>Waits until these nodes agree on a leader among themselves.</summary>
    public ScriptedNode LeaderOf(params ScriptedNode[] nodes)
    {
        WaitUntil($"{NamesOf(nodes)} agree on a leader", () => nodes.Any(Leads));
        return nodes.Single(Leads);

        bool Leads(ScriptedNode leader) => nodes.All(node => node.View.Leader == leader.Machine.Node);
    }

    public void Wait(TimeSpan time) => Simulated.World.AdvanceBy(time);

    /// <summary>Fails after three simulated minutes.</summary>
    public void WaitUntil(string what, Func<bool> condition) => Terminal.Await(what, condition);

    public void WaitUntilReady() => WaitUntil("all running nodes are ready", () => Running.All(node => node.IsReady));

    /// <summary>Waits until each of the nodes has a leader, and lists exactly these nodes as voters that are up.</summary>
    public void WaitUntilVotersAre(params ScriptedNode[] nodes) => WaitUntil($"the voters are {NamesOf(nodes)}", () => nodes.All(node =>
        node.View is { LeaderMember: not null } view && view.Members.Count == nodes.Length
        && nodes.All(voter => view.FindMember(voter.Machine.Node) is { Role: not MemberRole.Learner, Status: MemberStatus.Up })));

    public void Start(params ScriptedNode[] nodes) => Do(() => Array.ForEach(nodes, node => Simulated.Start(node.Machine)));

    /// <summary>Ends the nodes at the same instant, as a power failure does.</summary>
    public void Crash(params ScriptedNode[] nodes) => Do(() => Array.ForEach(nodes, node => Simulated.Crash(node.Machine)));

    /// <summary>Crashes the nodes, and waits until the others have a leader and report the failure.</summary>
    public void CrashAndDetect(params ScriptedNode[] nodes)
    {
        Crash(nodes);
        WaitUntil($"the others report {NamesOf(nodes)} as failed", () =>
            Running.All(witness => nodes.All(node => witness.StatusOf(node) == MemberStatus.Failed)));
        _ = Leader;
    }

    /// <summary>Cuts the nodes off from all others. Clients still reach them.</summary>
    public void Isolate(params ScriptedNode[] nodes)
    {
        Cut(from: nodes, to: AllBut(nodes));
        Cut(from: AllBut(nodes), to: nodes);
    }

    /// <summary>Cuts one direction only. What is on its way arrives after <see cref="Heal"/>.</summary>
    public void Cut(ScriptedNode[] from, ScriptedNode[] to)
    {
        foreach (var sender in from)
        {
            Array.ForEach(to, receiver => Simulated.Network.Cut(sender.Machine, receiver.Machine));
        }
    }

    public void Heal() => Do(Simulated.Network.Restore);

    /// <summary>Starts clients that read and write the keys k0 to k3 through all nodes, and waits for their first writes.</summary>
    /// <param name="hasResidentReaders">Whether each node gets a reader of its own. That is expensive in a large cluster.</param>
    public ScriptedClients StartClients(bool hasResidentReaders = true)
    {
        var clients = new ScriptedClients(this);
        clients.Start(hasResidentReaders);
        return clients;
    }

    public void Do(Action step) => Simulated.World.Execute(step);

    private static string NamesOf(ScriptedNode[] nodes) => string.Join(", ", nodes.Select(node => node.Name));
}
