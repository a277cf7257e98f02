using System.Globalization;
using Keva.Api;
using Keva.Node.Base.Text;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Health;

/// <summary>
/// Describes an <see cref="OverallHealth"/> for people: what is wrong, how many failures the cluster survives, and what to do.
/// </summary>
internal sealed class HealthAdvice(OverallHealth overall)
{
    public const string Replacement = "replace its node: start it under the same name with an empty directory and --join";

    private static readonly Advice StopNoNode = Advice.Warning(Clause.UntilThen("stop no node"));

    private readonly ClusterHealth health = overall.Main;
    private readonly SpaceSummary spaces = overall.Spaces;

    /// <summary>The members that the others refuse because of their release. The caller gives the advice about these members.</summary>
    public IReadOnlyList<string> TooOld { get; init; } = [];

    /// <summary>How many voters are healthy, and how many more failures the cluster survives.</summary>
    public string Summary => health switch
    {
        { Voters: 0 } => "no voters are known",
        { HasLeader: false } => LeaderlessSummary,
        { HasMajority: null } => $"{health}: not known to survive a failure",
        { HasMajority: false } =>
            $"{health}: NO QUORUM, nothing can be written until {Count(-health.Spare)} more {(health.Spare == -1 ? "serves" : "serve")}",
        _ when spaces.WithoutQuorum + spaces.Restoring + spaces.Unknown > 0 => $"{health}, but {SpaceAdvice.ProblemsOf(spaces).First()}",
        _ => $"{health}: {SpaceAdvice.DescribeTolerance(overall.Spare)}"
            + (spaces.Count > 0 && spaces.Spare < health.Spare ? $", because a {spaces.Noun} has fewer voters" : ""),
    };

    /// <summary>What is wrong. Empty if all voters are healthy and reach each other, and all spaces are whole.</summary>
    public IEnumerable<string> Problems =>
    [
        .. health.HasLeader || health.Voters == 0 ? [] : new[] { "no leader is known" },
        .. health.Members.Where(member => member is { IsVoter: true, Standing: not MemberStanding.Serves }
                or { Fitness.Fault: not null } or { Quarantine: not null })
            .Select(member => member.Problem),
        .. health.BrokenLinks.Select(link => $"{NameOf(link.One)} and {NameOf(link.Other)} do not reach each other"),
        .. overall.Detours.Select(detour => $"{detour.One} and {detour.Other} reach each other only through {detour.Relay}"),
        .. health.UnusableCertificates.Select(name => $"{name} has an unusable certificate"),
        .. SpaceAdvice.ProblemsOf(spaces),
    ];

    /// <summary>
    /// Advice for the operator, the most urgent first. If there is a leader, the steps are followed by which nodes, or how many, can safely
    /// be stopped. Members that can be removed come last.
    /// </summary>
    public IEnumerable<Advice> Items
    {
        get
        {
            if (health.Voters == 0)
            {
                return [];
            }

            if (Quarantined.Length > 0 && !health.CanHaveMajorityWithout([.. Quarantined.Select(member => member.Id)]))
            {
                return
                [
                    Advice.Warning("keep all directories: too many voters are in quarantine"),
                    Advice.Step(
                        "stop all nodes, copy their directories, and run keva cluster repair with only the directories whose history "
                        + "should continue"),
                ];
            }

            return health.HasLeader
                ? [.. QuarantineRemedies(), .. StepsOf(CertificateRemedies()), .. SilenceRemedies(),
                    .. StepsOf(DiskRemedies(), FitnessRemedies()), .. SpaceAdvice.RepairsOf(spaces),
                    .. MinorRemedies().Select(clause => Advice.Step(clause)), DescribeSafeStops(), .. Leftovers()]
                : [.. QuarantineRemedies(), .. StepsOf(CertificateRemedies(), DiskRemedies()), .. LeaderRemedies()];
        }
    }

    /// <summary>Why the cluster cannot spare a member that is not in <see cref="OverallHealth.MayStop"/>.</summary>
    public string WhyNeeded => Problems.Concat(health.Stopping.Select(id => $"{NameOf(id)} is stopping")).FirstOrDefault(Summary);

    /// <summary>The texts of the <see cref="Items"/>.</summary>
    public IEnumerable<string> Steps => Items.Select(advice => advice.Text);

    // A node without a leader knows nothing about the other nodes. So this text gives the number of running voters only if the caller has
    // asked each node directly, as 'keva cluster status' does.
    private string LeaderlessSummary => (Running.Length, health.Quorum - Running.Length) switch
    {
        (0, _) => $"{health}: this node knows no leader",
        (var running, > 0 and var missing) => string.Create(
            CultureInfo.InvariantCulture,
            $"{running} of {health.Voters} voters {(running == 1 ? "runs" : "run")}, {health.Quorum} are needed: ")
            + $"NO QUORUM, nothing can be written until {Count(missing)} more {(missing == 1 ? "runs" : "run")}",
        (1, _) => "the only voter runs, but does not lead: NO QUORUM, nothing can be written",
        var (running, _) => string.Create(
            CultureInfo.InvariantCulture,
            $"{running} of {health.Voters} voters run, but none of them leads: NO QUORUM, nothing can be written"),
    };

    private MemberHealth[] Quarantined => [.. health.Members.Where(member => member.Quarantine is not null)];

    private string[] Running => Names(member => member.Answered == true);

    /// <summary>Says how to remove these silent members.</summary>
    public static Clause Removal(string[] names) => names is [var one]
        ? new Clause($"if {one} will not return, remove it", $"keva cluster down {one}")
        : new Clause("remove each node that will not return", "keva cluster down NAME");

    private static IEnumerable<Advice> StepsOf(params IEnumerable<string>[] texts) =>
        texts.SelectMany(some => some).Select(text => Advice.Step(text));

    private Advice DescribeSafeStops()
    {
        if (health is { HasMajority: not true } or { UnusableCertificates: not [] })
        {
            return StopNoNode;
        }

        if (health.Spare == 0 && !Problems.Any())
        {
            return Advice.Remark(
                $"any failure stops writes: add nodes until there are {ClusterHealth.MinVoters} voters "
                + $"(keva start --join {health.Members[0].Address})");
        }

        if (overall.Needed is { Length: > 0 } needed)
        {
            return WarnOfStopping(needed);
        }

        var stopping = health.Stopping.Length;
        return overall.Spare > 0 && stopping == 0 && !Problems.Any()
            ? Advice.Remark($"safe: stopping any {Count(overall.Spare)} at a time")
            : Advice.Warning($"of the others, no more than {Count(Math.Max(1, overall.Spare - stopping))} at a time may be stopped");
    }

    private Advice WarnOfStopping(string[] needed)
    {
        var words = $"do not stop {List(needed, "or")}";
        var stopping = Names(member => member.IsStopping);
        var cause = stopping.Length > 0
            ? $"{List(stopping)} {Verb(stopping, "stops", "stop")}"
            : "a member stops, or votes or replicas move";
        var warning = Problems.Any() ? Clause.UntilThen(words) : $"while {cause}, {words}";
        return health.Spare > 0 && overall.MayStop.Count(IsRunning) > 1
            ? Advice.Warning(warning, "stop the others only one at a time")
            : Advice.Warning(warning);
    }

    private IEnumerable<Advice> SilenceRemedies()
    {
        if (Names(member => member is { Standing: MemberStanding.Silent, Answered: true } && !IsTooOld(member))
            is { Length: > 0 } cutOff)
        {
            yield return Advice.Step(Clause.NameFirst(
                $"{List(cutOff)} {Verb(cutOff, "runs", "run")}, but the leader gets no answer: "
                + "look at the network between the nodes, on keva_port"));
        }

        if (MissingNames() is { Length: > 0 } gone)
        {
            // This node cannot tell whether a member is silent because its process has stopped or because the network has failed. So the
            // advice covers both cases.
            List<Clause> clauses =
            [
                $"start {List(gone)} again with {Verb(gone, "its directory", "their directories")}, and kill a process that hangs first",
                $"if {Verb(gone, "it answers on its own machine", "they answer on their own machines")}, look at the network instead",
            ];
            if (spaces.WithoutQuorum <= spaces.Lost)
            {
                clauses.Add($"if a disk is lost for good, {Replacement}");

                // A removal helps only if enough other nodes can vote.
                if (health.Members.Count(IsRunning) >= ClusterHealth.MinVoters)
                {
                    clauses.Add(Removal(gone));
                }
            }

            yield return Advice.Step([.. clauses]);
        }
    }

    // A rollout under new names leaves its old nodes behind as silent learners.
    private IEnumerable<Advice> Leftovers()
    {
        string[] silent =
        [
            .. health.Members.Where(member => member is { Standing: MemberStanding.Silent, Answered: not true, Quarantine: null })
                .Select(member => member.Name)
                .Except(MissingNames(), StringComparer.Ordinal)
                .Order(StringComparer.Ordinal),
        ];
        if (silent.Length > 0)
        {
            yield return Advice.Step(
                Clause.NameFirst($"{List(silent)} {Verb(silent, "does not answer, and has", "do not answer, and have")} no vote"),
                Removal(silent));
        }
    }

    private IEnumerable<Clause> MinorRemedies()
    {
        if (Names(member => member.Fitness.Fault is null
            && member is { Standing: MemberStanding.LagsBehind } or { Standing: MemberStanding.Unknown, Answered: not false })
            is { Length: > 0 } behind)
        {
            yield return $"wait until {List(behind)} {Verb(behind, "is", "are")} ready";
        }

        if (Names(member => member is { Standing: MemberStanding.Unknown, Answered: false }) is { Length: > 0 } unresponsive)
        {
            yield return $"find out why {List(unresponsive)} {Verb(unresponsive, "does", "do")} not answer this command";
        }

        foreach (var link in health.BrokenLinks)
        {
            yield return $"look at the network between {NameOf(link.One)} and {NameOf(link.Other)}, on keva_port";
        }

        foreach (var detour in overall.Detours.DistinctBy(known => (known.One, known.Other)))
        {
            yield return $"look at the network between {detour.One} and {detour.Other}, on keva_port";
        }

        foreach (var member in spaces.Leaving)
        {
            yield return Clause.NameFirst(
                $"{member} is leaving, and gets no replicas: finish with keva cluster remove {member}, or add --cancel to keep it");
        }

        if (spaces.Missing.Count == 0 && spaces.Count > spaces.Whole + spaces.Lost + spaces.Restoring)
        {
            yield return $"wait until all {spaces.Noun}s have their replicas (keva space list)";
        }
    }

    // A learner of the main Raft group can be a voter in a space.
    private string[] MissingNames() =>
    [
        .. health.Members
            .Where(member => member is { Standing: MemberStanding.Silent, Answered: not true, Quarantine: null })
            .Where(member => member.IsVoter || spaces.Missing.Contains(member.Name, StringComparer.Ordinal))
            .Select(member => member.Name)
            .Order(StringComparer.Ordinal),
    ];

    private static bool IsRunning(MemberHealth member) => member.Standing != MemberStanding.Silent;

    private bool IsTooOld(MemberHealth member) => TooOld.Contains(member.Name, StringComparer.Ordinal);

    private IEnumerable<Advice> QuarantineRemedies() => Quarantined.Select(member => member.Quarantine!.AdviceFor(member.Name));

    private IEnumerable<string> CertificateRemedies()
    {
        if (health.UnusableCertificates is { Length: > 0 } owners)
        {
            yield return $"give {List(owners)} valid files for TLS (keva config check), or nodes cannot reconnect after a restart";
        }
    }

    private IEnumerable<string> FitnessRemedies() =>
        health.Members.Select(member => member.Fitness.RemedyFor(member.Name)).OfType<string>();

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

    private IEnumerable<Advice> LeaderRemedies()
    {
        var running = Running;
        var silent = Names(member => member.Answered == false || (member.Answered is null && member.Standing == MemberStanding.Silent));
        if (running.Length >= health.Quorum && running.Except(TooOld, StringComparer.Ordinal).Count() < health.Quorum)
        {
            yield break;
        }

        if (running.Length >= health.Quorum)
        {
            yield return Advice.Step(Clause.NameFirst(
                $"{List(running)} run, but cannot agree on a leader: "
                + "unless one leads within seconds, look at the network between the nodes, on keva_port"));
            if (silent.Length > 0)
            {
                yield return Advice.Step(
                    $"start {List(silent)} again with {Verb(silent, "its directory", "their directories")}, "
                    + "because an unfinished change of voters needs a majority of the former voters, too");
            }

            yield return StopNoNode;
            yield break;
        }

        var hasLearnerAnswered = health.Members.Any(member => member is { IsVoter: false, Answered: true, Quarantine: null });
        if (running.Length > 0 || (hasLearnerAnswered && silent.Length > 0))
        {
            yield return Advice.Step(
                [.. DescribeReturn(silent), "reads with ?consistency=stale work meanwhile (keva kv get --stale)"]);
            yield return Advice.Step(new Clause("only if they are lost for good", "keva cluster repair"));
            yield break;
        }

        if (Quarantined.Length == 0)
        {
            // Without a leader, this node knows only which nodes it does not hear from. It cannot tell whether those nodes are down.
            yield return silent.Length == 0
                ? Advice.Step("wait for an election, which takes a second or two")
                : Advice.Step(
                    $"see whether {List(silent)} {Verb(silent, "runs", "run")}",
                    "if so, look at the network between the nodes, on keva_port");
        }

        yield return Advice.Step(Clause.NameFirst("keva cluster status asks all nodes, and says more"));
    }

    private IEnumerable<Clause> DescribeReturn(string[] silent)
    {
        var wiped = Names(member => member.HasLostDirectory);
        if (silent.Except(wiped, StringComparer.Ordinal).ToArray() is [_, ..] stopped)
        {
            yield return $"start {List(stopped)} again, with the directories they had";
        }

        if (wiped.Length > 0)
        {
            yield return $"look for the lost {Verb(wiped, "directory", "directories")} of {List(wiped)}, perhaps on a volume that is "
                + "not mounted: a node that runs without its data cannot bring the majority back";
        }
    }

    private string[] Voters(MemberStanding standing) => Names(member => member.Standing == standing);

    private string[] Names(Func<MemberHealth, bool> predicate) =>
        [.. health.Members.Where(member => member is { IsVoter: true, Quarantine: null } && predicate(member))
            .Select(member => member.Name).Order(StringComparer.Ordinal)];

    private string NameOf(NodeId id) => health.Members.FirstOrDefault(member => member.Id == id)?.Name ?? id.ToString();

    private static string Verb(string[] names, string one, string several) => names.Length == 1 ? one : several;

    private static string List(string[] names, string conjunction = "and") => NameList.Join(names, conjunction);

    private static string Count(int number) => number == 1 ? "one" : number.ToString(CultureInfo.InvariantCulture);
}
