using System.Text;
using Keva.Node.Gateway;
using Keva.Node.Placement.Replicas;
using Keva.Raft.Membership;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Placement.Moves;

/// <summary>Turns an operator's wish into rules, and rules into the change that group 0 applies.</summary>
internal static class LayoutPlanner
{
    /// <summary>
    /// Spreads the keys with the prefix. Spaces below the prefix stay, and so do longer prefixes of earlier plans.
    /// </summary>
    /// <param name="parts">The size of the one pool of parts. It also applies to the keys that are spread already.</param>
    public static LayoutRules Spread(LayoutRules rules, string prefix, string together, int parts, IEnumerable<string> keep) => new(
    [
        .. rules.All.Select(rule => rule.Home.IsSpread ? rule with { Home = rule.Home with { Parts = parts } } : rule),
        new LayoutRule(prefix, Home.Spread(parts, prefix, together)),
        .. keep.Select(kept => new LayoutRule(kept, Home.Main)),
    ]);

    /// <summary>
    /// Brings the spread keys with the prefix back to group 0. If the prefix names a space, that space's keys come back, too.
    /// </summary>
    public static LayoutRules Unspread(LayoutRules rules, string prefix) => new(
    [
        .. rules.All.Where(rule => !rule.Home.IsSpread || !rule.Prefix.StartsWith(prefix, StringComparison.Ordinal)),
        new LayoutRule(prefix, Home.Main),
    ]);

    public static LayoutRules MoveIntoSpace(LayoutRules rules, string prefix) => new(
    [
        .. rules.All.Where(rule => !rule.Prefix.StartsWith(prefix, StringComparison.Ordinal)),
        new LayoutRule(prefix, Home.In(prefix)),
    ]);

    /// <summary>The change that creates the missing groups and sets the rules. Null if too few nodes serve.</summary>
    /// <param name="replicas">The number of replicas of each new group.</param>
    /// <param name="keys">An estimate of how many keys will move.</param>
    public static LayoutChange.Plan? PlanOf(ClusterView view, SpaceTable table, LayoutRules wanted, int replicas, long keys)
    {
        var expected = table.Layout.Rules;
        var groups = new List<NewGroup>();
        foreach (var name in wanted.Map.Groups.Where(name => table.FindGroup(name) is null).ToArray())
        {
            var prefix = Encoding.UTF8.GetBytes(name);
            if (SpacePlacement.ChooseForMove(view, table, replicas, Home.IsPartName(prefix)) is not { } founders)
            {
                return null;
            }

            var members = ClusterConfigurationCodec.Encode(founders);
            groups.Add(new NewGroup(name, members));
            table = table.With(new Space(prefix, 0, default, members, members));
        }

        return new LayoutChange.Plan(expected, wanted, [.. groups], replicas, keys);
    }
}
