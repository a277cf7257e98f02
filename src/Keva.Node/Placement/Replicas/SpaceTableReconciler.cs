using Keva.Node.Base;
using Keva.Raft;
using Keva.Store.Commands;
using Keva.Store.Spaces;

namespace Keva.Node.Placement.Replicas;

/// <summary>Decides the next change that this node writes to the table of spaces. Most changes are up to the leader of group 0.</summary>
internal sealed class SpaceTableReconciler(SpaceReplicaSetup setup, SpaceHealthMonitor health)
{
    private readonly SpacePlacement placement = new(setup.ReplaceAfter)
    {
        IsStuck = space => health.Evaluate(space, setup.Views.Current).HasMajority == false,
    };

    /// <param name="filled">See <see cref="HostedSpaces.Filled"/>.</param>
    public Transaction? NextChange(SpaceTable table, Space? filled)
    {
        var view = setup.Views.Current;
        if (filled is not null)
        {
            return SpaceChanges.FinishRefill(filled, table.RefillOf(filled)!);
        }

        if (view.Leader != setup.Identity.Self)
        {
            placement.Reset();
            return null;
        }

        if (placement.Next(view, table, setup.Now()) is var (space, wanted))
        {
            NodeLog.SpaceMoving(setup.Logger, space.Name, string.Join(", ", wanted.Members.Select(member => member.Name)));
            return SpaceChanges.Move(space, wanted);
        }

        // If a node that has left joins again, it can get replicas at once.
        return table.Leaving.Select(id => new NodeId(id)).FirstOrDefault(id => !view.IsMember(id)) is { IsNone: false } gone
            ? SpaceChanges.Unmark(gone)
            : null;
    }
}
