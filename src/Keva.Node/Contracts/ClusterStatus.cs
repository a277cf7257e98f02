using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Raft;

namespace Keva.Node.Contracts;

/// <summary>The health of the whole cluster at one moment, as one node knows it. Immutable.</summary>
/// <param name="View">Group 0.</param>
/// <param name="Leaving">The members that the table of spaces marks as about to leave.</param>
/// <param name="HasUnusableCertificate">This node's <see cref="MemberHealth.HasUnusableCertificate"/>.</param>
/// <param name="Detours">The detours in which this node takes part.</param>
internal sealed record ClusterStatus(
    ClusterView View,
    IReadOnlyList<SpaceHealth> Spaces,
    IReadOnlyList<NodeId> Leaving,
    bool HasUnusableCertificate,
    IReadOnlyList<Detour> Detours)
{
    /// <summary>Combines the health of all Raft groups. Each call visits all spaces.</summary>
    public OverallHealth Overall
    {
        get
        {
            var leaving = View.Members.Where(member => Leaving.Contains(member.Id)).Select(member => member.Name);
            var main = HasUnusableCertificate ? View.Health.WithUnusableCertificate(View.Self) : View.Health;
            return new OverallHealth(main, SpaceSummaries.Summarize(Spaces) with { Leaving = [.. leaving] }) { Detours = Detours };
        }
    }

    /// <summary>The status of one Raft group, without anything beyond that group.</summary>
    public static ClusterStatus OfGroup(ClusterView view) => new(view, Spaces: [], Leaving: [], HasUnusableCertificate: false, Detours: []);
}
