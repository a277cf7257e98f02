using System.Text;
using Keva.Api;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Node.Http.Answers;
using Keva.Node.Placement.Moves;
using Keva.Node.Security;
using Keva.Node.Telemetry.Warnings;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Http.Routes.Placement;

/// <summary>Builds the answer to <c>GET /v1/spread</c>.</summary>
internal static class SpreadModels
{
    /// <param name="rights">Null for all rights. A prefix says something about the keys, so not every client sees it.</param>
    public static SpreadModel ToModel(SpaceTable table, ClusterStatus status, AccessRights? rights, bool isSecured)
    {
        var layout = table.Layout;
        var view = status.View;
        var spaces = status.Spaces;
        var isObserver = rights?.MayObserve != false;
        bool MaySee(string prefix) => isObserver || rights!.MayReadAnyBelow(Encoding.UTF8.GetBytes(prefix));
        GroupLeaderModel GroupOf(string name, string? leader) => new(
            name, leader,
            view.Members.FirstOrDefault(member => member.Name == leader) is { } node ? MemberUrl.Format(node, isSecured) : null);
        var parts = spaces.Where(space => table.Named(space.Prefix)?.IsPart == true).ToArray();
        return new SpreadModel(
            layout.Number,
            layout.Rules.Parts,
            [.. layout.Rules.All.Where(rule => MaySee(rule.Prefix)).Select(RuleOf)],
            [
                GroupOf("", view.LeaderMember?.Name),
                .. spaces.Where(space => parts.Contains(space) || MaySee(space.Prefix))
                    .Select(space => GroupOf(space.Prefix, space.Leader)),
            ],
            layout.IsSettled ? null : MoveOf(layout, rights),
            isObserver ? [.. view.Members.Where(member => view.IsMember(member.Id)).Select(member => ShareOf(member, parts))] : null);
    }

    /// <summary>All clients see that keys move. Only observers see how many, and only readers of all keys see a key's name.</summary>
    public static MoveModel MoveOf(Layout layout, AccessRights? rights)
    {
        if (rights is { MayObserve: false })
        {
            return new MoveModel(KeysMoved: 0, KeysToMove: 0, Obstacle: null);
        }

        var obstacle = MoveRule.BlockedReason(layout);
        if (rights?.MayReadAllBelow([]) == false && obstacle?.StartsWith(Mover.NamesKey, StringComparison.Ordinal) == true)
        {
            obstacle = "A key belongs to a session, and cannot move. A token that may read all keys sees its name.";
        }

        return new MoveModel(layout.KeysMoved, layout.KeysToMove, obstacle);
    }

    private static SpreadRuleModel RuleOf(LayoutRule rule) =>
        new(rule.Prefix, NameOf(rule.Home), rule.Home.Together is { Length: > 0 } delimiter ? delimiter : null);

    private static string NameOf(Home home) => home switch
    {
        { IsSpread: true } => SpreadRuleModel.InParts,
        _ when home == Home.Main => SpreadRuleModel.InMain,
        _ => SpreadRuleModel.InSpace,
    };

    private static SpreadNodeModel ShareOf(MemberView member, SpaceHealth[] parts)
    {
        var held = parts.Where(part => part.Replicas.Members.Any(replica => replica.IsVoter && replica.Id == member.Id)).ToArray();
        return new SpreadNodeModel(
            member.Name,
            held.Length,
            held.Count(part => part.Leader == member.Name),
            held.Any(part => part.Keys is null) ? null : held.Sum(part => part.Keys),
            held.Any(part => part.Bytes is null) ? null : held.Sum(part => part.Bytes));
    }
}
