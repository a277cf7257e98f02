using System.Globalization;
using Keva.Api;
using Keva.Node.Base.Text;
using Keva.Raft.Messages;

namespace Keva.Node.Health;

/// <summary>Describes the health of spaces for people: what is wrong, and what to do.</summary>
internal static class SpaceAdvice
{
    public static string Summarize(SpaceHealth space) => space switch
    {
        { IsRestoring: true } => "waits for its keys, and serves nothing until then",
        { IsLost: true } => $"{space.Replicas}: LOST, because {NameList.Join(space.Removed.Select(member => member.Name))} "
            + $"{(space.Removed.Count == 1 ? "is" : "are")} no longer in the cluster",
        { HasMajority: false } => $"{space.Replicas}: NO QUORUM, nothing can be written",
        { HasMajority: null } => $"{space.Replicas}: not known to take writes",
        _ => $"{space.Replicas}: {DescribeTolerance(space.Spare)}",
    };

    public static string DescribeTolerance(int spare) => spare == 0
        ? "survives no more failure"
        : string.Create(CultureInfo.InvariantCulture, $"survives {spare} more failure{(spare == 1 ? "" : "s")}");

    /// <summary>What is wrong, the worst first. Empty if all spaces are healthy.</summary>
    public static IEnumerable<string> ProblemsOf(SpaceSummary spaces)
    {
        var weakened = spaces.Count - spaces.Whole - spaces.WithoutQuorum - spaces.Restoring - spaces.Unknown;
        (int Count, string One, string Several)[] problems =
        [
            (spaces.WithoutQuorum, "has NO QUORUM", "have NO QUORUM"),
            (spaces.Restoring, "waits for its keys", "wait for their keys"),
            (spaces.Unknown, "is not known to take writes", "are not known to take writes"),
            (weakened, "lacks a replica", "lack a replica"),
        ];
        return problems.Where(problem => problem.Count > 0).Select(problem => string.Create(
            CultureInfo.InvariantCulture,
            $"{problem.Count} of {spaces.Count} {spaces.Noun}{(spaces.Count == 1 ? "" : "s")} "
            + $"{(problem.Count == 1 ? problem.One : problem.Several)}"));
    }

    /// <summary>What is wrong with one space. Empty if the space is healthy.</summary>
    public static IEnumerable<string> ProblemsOf(SpaceHealth space)
    {
        string[] problems =
        [
            .. space.Removed.Select(member => $"the replica of {member.Name} is no longer in the cluster"),
            .. space.Replicas.Members.Except(space.Removed)
                .Where(member => member is { IsVoter: true, Standing: not MemberStanding.Serves })
                .Select(member => member.Problem),
        ];
        var noun = SpreadModel.IsPart(space.Prefix) ? "part" : "space";
        if (space.IsHealthy)
        {
            return [];
        }

        if (space.IsRestoring)
        {
            return [$"the {noun} waits for its keys"];
        }

        return problems.Length > 0
            ? problems
            : [space.Replicas.BrokenLinks.Count > 0 ? "some replicas do not reach each other" : $"the {noun} lacks a replica"];
    }

    /// <summary>What to do about one space. Which nodes may stop depends on all groups, so these steps never call a stop safe.</summary>
    public static IEnumerable<string> StepsFor(SpaceHealth space) =>
    [
        .. space.Missing.Select(member => member.Quarantine?.StepFor(member.Name) ?? $"start {member.Name} again with its directory"),
        .. RepairsOf(SpaceSummaries.Summarize([space])).Select(advice => advice.Text),
        "before you stop a node, see keva cluster status",
    ];

    /// <summary>What to do about the spaces that serve nothing. Starting a missing node is not among these steps.</summary>
    public static IEnumerable<Advice> RepairsOf(SpaceSummary spaces)
    {
        if (spaces.WithoutQuorum > spaces.Lost && spaces.Missing.Count > 0)
        {
            yield return Advice.Warning(
                $"keep the data of {NameList.Join(spaces.Missing)}: a {spaces.Noun} without a quorum may have its last writes only there");
            yield return Advice.Step(new Clause("only if the data is lost for good", "keva cluster repair"));
        }

        if (spaces.Lost > 0)
        {
            yield return Advice.Step(
                new Clause("some groups are lost. Name all surviving directories and your newest backup, and run", "keva cluster repair"));
        }

        if (spaces.Restoring > 0)
        {
            yield return Advice.Step(new Clause(
                $"if no rebuild or restore is under way, restore the {spaces.Noun}s that wait", "keva restore FILE --space PREFIX"));
        }
    }
}
