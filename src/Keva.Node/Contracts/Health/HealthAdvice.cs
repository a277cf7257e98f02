using System.Globalization;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Health;

/// <summary>
/// Describes a <see cref="ClusterHealth"/> for people: what is wrong, how many failures the cluster survives, and what to do.
/// </summary>
internal sealed class HealthAdvice(ClusterHealth health)
{
    private const int FewestThatSurviveOne = 3;

    /// <summary>
    /// How many more failures the weakest space survives. A space is a key prefix with a Raft group of its own. Null if there are no
    /// spaces, or if the number is not known.
    /// </summary>
    public int? SpacesSurvive { get; init; }

    /// <summary>The members that must not stop, because some space would then accept no writes.</summary>
    public string[] NeededBySpaces { get; init; } = [];

    /// <summary>How many voters are healthy, and how many more failures the cluster survives.</summary>
    public string Sentence => health switch
    {
        { Voters: 0 } => "no voters are known",
        { HasLeader: false } => LeaderlessSentence,
        { HasMajority: null } => $"{health}: not known to survive a failure",
        { HasMajority: false } =>
            $"{health}: NO QUORUM, nothing can be written until {Count(-health.Spare)} more {(health.Spare == -1 ? "serves" : "serve")}",
        { Spare: 0 } => $"{health}: survives no more failure",
        _ => string.Create(CultureInfo.InvariantCulture, $"{health}: survives {health.Spare} more failure{(health.Spare == 1 ? "" : "s")}"),
    };

    /// <summary>What is wrong. Empty if all voters are healthy and reach each other.</summary>
    public IEnumerable<string> Problems =>
    [
        .. health.HasLeader || health.Voters == 0 ? [] : new[] { "no leader is known" },
        .. health.Members.Where(member => member is { IsVoter: true, Standing: not MemberStanding.Serves }).Select(ProblemOf),
        .. health.BrokenLinks.Select(link => $"{NameOf(link.One)} and {NameOf(link.Other)} do not reach each other"),
    ];

    /// <summary>
    /// Advice for the operator, the most urgent first. If there is a leader, the last item says which nodes, or how many, can safely be
    /// stopped.
    /// </summary>
    public IEnumerable<string> ToDo =>
        health.Voters == 0 ? []
        : health.HasLeader ? [.. Remedies(), WhatMayStop()]
        : [.. DiskRemedies(), .. WaysToALeader()];

    // A node without a leader knows nothing about the other nodes. So this text gives the number of running voters only if the caller has
    // asked each node directly, as 'keva cluster status' does.
    private string LeaderlessSentence => (Running.Length, health.Needed - Running.Length) switch
    {
        (0, _) => $"{health}: this node knows no leader",
        (var running, > 0 and var missing) => string.Create(
            CultureInfo.InvariantCulture,
            $"{running} of {health.Voters} voters {(running == 1 ? "runs" : "run")}, {health.Needed} are needed: ")
            + $"NO QUORUM, nothing can be written until {Count(missing)} more {(missing == 1 ? "runs" : "run")}",
        var (running, _) => string.Create(
            CultureInfo.InvariantCulture,
            $"{running} of {health.Voters} voters run, but none of them leads: NO QUORUM, nothing can be written"),
    };

    private string[] Running => Names(member => member.Answered == true);

    /// <summary>The voters that must not stop, because the cluster would then accept no writes.</summary>
    private string[] Indispensable => Names(member => member.Standing == MemberStanding.Serves && !health.GoesOnWithout(member.Id));

    private static string ProblemOf(MemberHealth member) => member.Name + " " + member.Standing switch
    {
        MemberStanding.Silent => "does not answer",
        MemberStanding.DiskFull => "takes no writes: its disk is full or read-only",
        MemberStanding.DiskStalls => "takes no writes: its disk does not finish them",
        MemberStanding.LagsBehind => "lags behind",
        _ => member.Answered switch { true => "is not ready", false => "does not answer this command", _ => "is not known to serve" },
    };

    private string WhatMayStop() => health switch
    {
        { HasMajority: not true } => "until then, stop no node",
        _ when NeededBySpaces is { Length: > 0 } needed =>
            $"do not stop {List(needed, "or")}: a space would take no writes (keva space list)",
        { Spare: > 0 } when !Problems.Any() =>
            $"safe: stopping any {Count(Math.Min(health.Spare, SpacesSurvive ?? int.MaxValue))} at a time",
        _ when !Problems.Any() =>
            $"any failure stops writes: add nodes until there are {FewestThatSurviveOne} voters "
            + $"(keva start --join {health.Members[0].Address})",
        { Spare: 0 } when Indispensable is { Length: > 0 } needed => $"until then, do not stop {List(needed, "or")}",
        _ => $"of the others, no more than {Count(Math.Max(1, health.Spare))} at a time may be stopped",
    };

    private IEnumerable<string> Remedies()
    {
        if (Names(member => member is { Standing: MemberStanding.Silent, Answered: true }) is { Length: > 0 } cutOff)
        {
            yield return $"{List(cutOff)} {Verb(cutOff, "runs", "run")}, but the leader gets no answer: "
                + "look at the network between the nodes, on keva_port";
        }

        if (Names(member => member is { Standing: MemberStanding.Silent, Answered: not true }) is { Length: > 0 } gone)
        {
            // This node cannot tell whether a member is silent because its process has stopped or because the network has failed. So the
            // advice covers both cases.
            yield return $"start {List(gone)} again with {Verb(gone, "its directory", "their directories")}, "
                + "and kill a process that hangs first; "
                + $"if {Verb(gone, "it answers on its own machine", "they answer on their own machines")}, look at the network instead; "
                + $"if a disk is lost for good: keva cluster down {gone[0]}";
        }

        foreach (var remedy in DiskRemedies())
        {
            yield return remedy;
        }

        if (Names(member =>
            member.Standing == MemberStanding.LagsBehind || member is { Standing: MemberStanding.Unknown, Answered: not false })
            is { Length: > 0 } behind)
        {
            yield return $"wait until {List(behind)} {Verb(behind, "is", "are")} ready";
        }

        if (Names(member => member is { Standing: MemberStanding.Unknown, Answered: false }) is { Length: > 0 } unheard)
        {
            yield return $"find out why {List(unheard)} {Verb(unheard, "does", "do")} not answer this command";
        }

        foreach (var link in health.BrokenLinks)
        {
            yield return $"look at the network between {NameOf(link.One)} and {NameOf(link.Other)}, on keva_port";
        }
    }

    private IEnumerable<string> DiskRemedies()
    {
        if (Voters(MemberStanding.DiskFull) is { Length: > 0 } full)
        {
            yield return $"free space on the disk of {List(full)}, or make it writable";
        }

        if (Voters(MemberStanding.DiskStalls) is { Length: > 0 } stalled)
        {
            yield return $"look at the disk of {List(stalled)}: it does not finish its writes (dmesg, iostat -x 1)";
        }
    }

    private IEnumerable<string> WaysToALeader()
    {
        var running = Running;
        var silent = Names(member => member.Answered == false || (member.Answered is null && member.Standing == MemberStanding.Silent));
        if (running.Length >= health.Needed)
        {
            yield return $"{List(running)} run, but cannot agree on a leader: "
                + "unless one leads within seconds, look at the network between the nodes, on keva_port";
            yield return "until then, stop no node";
        }
        else if (running.Length > 0)
        {
            yield return $"start {List(silent)} again, with the directories they had; "
                + "reads with ?consistency=stale work meanwhile (keva kv get --stale)";
            yield return "only if they are lost for good: stop what runs, and make a cluster of one survivor: keva cluster recover";
        }
        else
        {
            // Without a leader, this node knows only which nodes it does not hear from. It cannot tell whether those nodes are down.
            yield return silent.Length == 0
                ? "wait for an election, which takes a second or two"
                : $"see whether {List(silent)} {Verb(silent, "runs", "run")}; if so, look at the network between the nodes, on keva_port";
            yield return "keva cluster status asks all nodes, and says more";
        }
    }

    private string[] Voters(MemberStanding standing) => Names(member => member.Standing == standing);

    private string[] Names(Func<MemberHealth, bool> which) =>
        [.. health.Members.Where(member => member.IsVoter && which(member)).Select(member => member.Name).Order(StringComparer.Ordinal)];

    private string NameOf(NodeId id) => health.Members.FirstOrDefault(member => member.Id == id)?.Name ?? id.ToString();

    private static string Verb(string[] names, string one, string several) => names.Length == 1 ? one : several;

    private static string List(string[] names, string conjunction = "and") =>
        names is [.. { Length: > 0 } first, var last] ? $"{string.Join(", ", first)} {conjunction} {last}" : string.Concat(names);

    private static string Count(int number) => number == 1 ? "one" : number.ToString(CultureInfo.InvariantCulture);
}
