using System.Globalization;
using Keva.Node.Base.Text;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Health;

/// <summary>
/// The health of one Raft group: how many more failures the group survives, and which members it can do without. A voter counts only if
/// it is known to be healthy: it answers the leader, keeps up with the log, and can write to its disk. <see cref="OverallHealth"/> combines
/// the health of all groups.
/// </summary>
/// <param name="members">All members.</param>
/// <param name="brokenLinks">The pairs of members that cannot reach each other.</param>
/// <param name="hasLeader">Whether a leader is known.</param>
internal sealed class ClusterHealth(IReadOnlyList<MemberHealth> members, IReadOnlyList<BrokenLink> brokenLinks, bool hasLeader)
{
    /// <summary>With fewer voters, a Raft group survives no failure.</summary>
    public const int MinVoters = 3;

    /// <summary>The health of a cluster about which the node knows nothing yet.</summary>
    public static readonly ClusterHealth Empty = new([], [], hasLeader: false);

    // How many failures the cluster survives. Some voters' health may be unknown: 'least' assumes that none of these voters is healthy, and
    // 'most' assumes that all of them are.
    private readonly int minSpare = SpareAmong(members, brokenLinks, Serves);
    private readonly int maxSpare = SpareAmong(members, brokenLinks, member => Serves(member) || member.Standing == MemberStanding.Unknown);

    // A voter with a slow disk stores entries, but may store its vote too late for any election. So no tolerance relies on that voter.
    private readonly int promptSpare = SpareAmong(members, brokenLinks, ServesPromptly);

    public IReadOnlyList<MemberHealth> Members => members;

    public IReadOnlyList<BrokenLink> BrokenLinks => brokenLinks;

    public bool HasLeader => hasLeader;

    /// <summary>
    /// The leader that assessed the health of the members. None if this node had no recent report from a leader, and had to estimate their
    /// health itself.
    /// </summary>
    public NodeId EvaluatedBy { get; init; }

    public int Voters { get; } = members.Count(IsVoter);

    /// <summary>The number of voters that are known to be healthy.</summary>
    public int Serving { get; } = members.Count(member => IsVoter(member) && Serves(member));

    /// <summary>The number of voters that make a majority.</summary>
    public int Quorum => (Voters / 2) + 1;

    /// <summary>Whether a majority of the voters is healthy, so that the cluster accepts writes. Null if this is not known.</summary>
    public bool? HasMajority
    {
        get
        {
            if (minSpare >= 0)
            {
                return true;
            }

            return maxSpare < 0 && Voters > 0 ? false : null;
        }
    }

    /// <summary>
    /// The number of further failures that the cluster survives, no matter which voters fail. A negative value, -N, means that the cluster
    /// accepts no writes until N more voters are healthy. The value is also zero if it is unknown whether a majority is healthy.
    /// </summary>
    public int Spare => minSpare >= 0 ? Math.Max(promptSpare, 0) : Math.Min(maxSpare, 0);

    /// <summary>
    /// The members that an operator can safely stop. The cluster keeps accepting writes if any one of them stops, but not necessarily if
    /// several stop. Empty while a certificate is unusable, because a restarted node needs new connections to all members.
    /// </summary>
    public IEnumerable<MemberHealth> MayStop => HasMajority == true && UnusableCertificates is [] ? members.Where(CanSpare) : [];

    /// <summary>The members that still run, but may be gone at any moment.</summary>
    public NodeId[] Stopping => [.. members.Where(member => member.IsStopping).Select(member => member.Id)];

    /// <summary>The names of the members that are known to have an unusable certificate.</summary>
    public string[] UnusableCertificates => [.. members.Where(member => member.HasUnusableCertificate).Select(member => member.Name)];

    /// <summary>Whether a majority may come to depend on such a member. A lagging member still stores entries, and votes.</summary>
    public static bool MayHelp(MemberStanding standing) =>
        standing is MemberStanding.Serves or MemberStanding.LagsBehind or MemberStanding.Unknown;

    /// <summary>Whether the cluster will certainly accept writes after this member has stopped.</summary>
    public bool SurvivesWithout(NodeId stopped) => SurvivesWithout([stopped]);

    /// <summary>Whether the member may stop beside those that are stopping already.</summary>
    public bool CanSpare(MemberHealth member) =>
        MayHelp(member.Standing) ? SurvivesWithout([member.Id, .. Stopping]) : SurvivesWithout(member.Id);

    internal MemberFitness FitnessOf(NodeId id) => Members.FirstOrDefault(member => member.Id == id)?.Fitness ?? default;

    /// <summary>Whether the cluster will certainly accept writes after all these members have stopped.</summary>
    public bool SurvivesWithout(IReadOnlyCollection<NodeId> stopped)
    {
        var losesPromptVoter = members.Any(member => stopped.Contains(member.Id) && member.IsVoter && ServesPromptly(member));
        Func<MemberHealth, bool> counts = losesPromptVoter ? ServesPromptly : Serves;
        return SpareAmong(members, brokenLinks, member => !stopped.Contains(member.Id) && counts(member)) >= 0;
    }

    /// <summary>Whether the other voters would be a majority if all of them were healthy.</summary>
    public bool CanHaveMajorityWithout(IReadOnlyCollection<NodeId> lost) =>
        SpareAmong(members, [], member => !lost.Contains(member.Id)) >= 0;

    /// <summary>The health of the cluster after the member is removed from it.</summary>
    public ClusterHealth Without(NodeId removed) =>
        new([.. members.Where(member => member.Id != removed)], brokenLinks, hasLeader) { EvaluatedBy = EvaluatedBy };

    public ClusterHealth WithUnusableCertificate(NodeId owner) =>
        WithMembers(member => member.Id == owner ? member with { HasUnusableCertificate = true } : member);

    public ClusterHealth WithMembers(Func<MemberHealth, MemberHealth> mark)
    {
        var marked = members.Select(mark);
        return new ClusterHealth([.. marked], brokenLinks, hasLeader) { EvaluatedBy = EvaluatedBy };
    }

    public override string ToString()
    {
        var knownToServe = Serving == 1 ? "is known to serve" : "are known to serve";
        var serve = Serving == 1 ? "serves" : "serve";
        var verb = HasUnknown ? knownToServe : serve;
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{Serving} of {CountText.Of(Voters, "voter")} {verb}, {CountText.Of(Quorum, "is", "are")} needed");
    }

    private bool HasUnknown => members.Any(member => IsVoter(member) && member.Standing == MemberStanding.Unknown);

    private static bool IsVoter(MemberHealth member) => member.Part.HasFlag(VotingPart.Voter);

    private static bool Serves(MemberHealth member) => member.Standing == MemberStanding.Serves;

    private static bool ServesPromptly(MemberHealth member) => Serves(member) && member.Fitness.Handicap != Handicap.SlowDisk;

    /// <summary>
    /// The number of failures that the cluster survives, no matter which voters fail. Only voters for which <paramref name="counts"/> is
    /// true count as healthy. To survive N failures, the cluster needs more than N possible leaders, so that at least one of them remains.
    /// A voter is a possible leader if it would still reach a majority after N other voters have failed.
    /// </summary>
    private static int SpareAmong(
        IReadOnlyList<MemberHealth> members, IReadOnlyList<BrokenLink> brokenLinks, Func<MemberHealth, bool> counts)
    {
        var serving = members.Where(member => member.IsVoter && counts(member)).ToArray();
        var spares = serving.Select(leader => SpareOf(leader, members, serving, brokenLinks)).OrderDescending().ToArray();
        return spares switch
        {
            [] => -((members.Count(IsVoter) / 2) + 1),
            [< 0, ..] => spares[0],
            _ => spares.TakeWhile((spare, failures) => spare >= failures).Count() - 1,
        };
    }

    /// <summary>The number of members that this leader could lose and still have a majority.</summary>
    private static int SpareOf(
        MemberHealth leader, IReadOnlyList<MemberHealth> members, MemberHealth[] serving, IReadOnlyList<BrokenLink> brokenLinks)
    {
        var outOfReach = brokenLinks
            .Where(link => link.Has(leader.Id))
            .Select(link => link.One == leader.Id ? link.Other : link.One)
            .ToHashSet();
        var reached = serving.Where(member => !outOfReach.Contains(member.Id)).ToArray();

        // During joint consensus, the leader needs a majority of both the old and the new configuration (§4.3).
        return members.Any(member => member.Part.HasFlag(VotingPart.OutgoingVoter))
            ? Math.Min(SpareIn(VotingPart.Voter), SpareIn(VotingPart.OutgoingVoter))
            : SpareIn(VotingPart.Voter);

        int SpareIn(VotingPart part) =>
            reached.Count(member => member.Part.HasFlag(part)) - ((members.Count(member => member.Part.HasFlag(part)) / 2) + 1);
    }
}
