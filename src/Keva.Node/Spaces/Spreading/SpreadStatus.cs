using System.Text;
using Keva.Node.Contracts.Health;
using Keva.Node.Gateway;
using Keva.Node.Http;
using Keva.Node.Security;
using Keva.Node.Telemetry.Warnings;
using Keva.Store;
using Keva.Store.Layouts;

namespace Keva.Node.Spaces.Spreading;

/// <summary>The answer to <c>GET /v1/spread</c>. The names of the properties are part of the HTTP interface.</summary>
/// <param name="Move">Null if all keys are where they should be.</param>
/// <param name="Nodes">Null unless the client may operate the cluster.</param>
internal sealed record SpreadStatus(
    long Layout,
    int Parts,
    IReadOnlyList<SpreadStatus.Rule> Rules,
    IReadOnlyList<SpreadStatus.GroupLeader> Groups,
    SpreadStatus.Progress? Move,
    IReadOnlyList<SpreadStatus.NodeShare>? Nodes)
{
    /// <param name="rights">Null for all rights. A prefix says something about the keys, so not every client sees it.</param>
    public static SpreadStatus Of(SpaceTable table, ClusterView view, AccessRights? rights, bool isSecured)
    {
        var (layout, spaces, isOperator) = (table.LayoutOrDefault, view.JudgeSpaces(), rights?.MayOperate != false);
        bool MaySee(string prefix) => isOperator || rights!.MayReadAnyBelow(Encoding.UTF8.GetBytes(prefix));
        GroupLeader GroupOf(string name, string? leader) => new(
            name, leader, view.Members.FirstOrDefault(member => member.Name == leader) is { } node ? MemberUrl.Of(node, isSecured) : null);
        var parts = spaces.Where(space => table.Named(space.Prefix)?.IsPart == true).ToArray();
        return new SpreadStatus(
            layout.Number,
            layout.Rules.Parts,
            [.. layout.Rules.All.Where(rule => MaySee(rule.Prefix)).Select(RuleOf)],
            [
                GroupOf("", view.LeaderMember?.Name),
                .. spaces.Where(space => parts.Contains(space) || MaySee(space.Prefix))
                    .Select(space => GroupOf(space.Prefix, space.Leader)),
            ],
            layout.IsSettled ? null : new Progress(layout.KeysMoved, layout.KeysToMove, isOperator ? MoveRule.ObstacleOf(layout) : null),
            isOperator ? [.. view.Members.Where(member => view.IsMember(member.Id)).Select(member => ShareOf(member, parts))] : null);
    }

    private static Rule RuleOf(LayoutRule rule) => new(
        rule.Prefix,
        rule.Home.IsSpread ? "parts" : rule.Home == Home.Main ? "main" : "space",
        rule.Home.Together is { Length: > 0 } delimiter ? delimiter : null);

    private static NodeShare ShareOf(MemberView member, SpaceHealth[] parts)
    {
        var held = parts.Where(part => part.Replicas.Members.Any(replica => replica.IsVoter && replica.Id == member.Id)).ToArray();
        return new NodeShare(
            member.Name,
            held.Length,
            held.Count(part => part.Leader == member.Name),
            held.Any(part => part.Keys is null) ? null : held.Sum(part => part.Keys),
            held.Any(part => part.Bytes is null) ? null : held.Sum(part => part.Bytes));
    }

    internal sealed record Rule(string Prefix, string Home, string? Together);

    internal sealed record GroupLeader(string Name, string? Leader, string? LeaderUrl);

    internal sealed record Progress(long KeysMoved, long KeysToMove, string? Obstacle);

    /// <param name="Keys">Null if the size of a part is unknown.</param>
    internal sealed record NodeShare(string Name, int Parts, int Leads, long? Keys, long? Bytes);
}
