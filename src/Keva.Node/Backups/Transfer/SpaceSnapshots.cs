using System.Text;
using Akka.Actor;
using Keva.Node.Backups.Files;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Group.Requests;
using Keva.Node.Routing;
using Keva.Node.Routing.Forwarding;
using Keva.Store.Spaces;

namespace Keva.Node.Backups.Transfer;

/// <summary>
/// Opens snapshots of the spaces for a backup: from this node's replica if the node has one, and otherwise from a member of the space.
/// </summary>
/// <param name="directory">The spaces, and the routes to them.</param>
/// <param name="timeout">The timeout for a request to a space.</param>
/// <param name="clock">Measures the timeout, and schedules the keep-alive messages to a member that holds a snapshot open.</param>
internal sealed class SpaceSnapshots(GroupStores stores, SpaceDirectory directory, TimeSpan timeout, TimeProvider clock)
{
    /// <summary>All spaces and parts, in the order of their names.</summary>
    public IEnumerable<BackupGroup> GroupsOf(ClusterView view)
    {
        var spaces = stores.Views.Evaluate(view).Spaces;
        var healthy = spaces.Where(space => space.HasMajority == true).Select(space => space.Group).ToHashSet();
        var table = directory.Table;
        return table.All.Select(space => new BackupGroup(
            space.Prefix,
            (revision, cancellation) => OpenAsync(space, revision, cancellation),
            healthy.Contains(space.Group) ? null : () => ProbeAsync(space))
        {
            Number = space.Group,
            Replicas = BackupSpace.ReplicasOf(space),
            AwaitsRestore = !space.IsPart && table.RefillOf(space) is { Origin: null },
        });
    }

    private async Task<KevaFailure?> ProbeAsync(Space space) =>
        (await stores.ReadRevisionAsync(new RaftGroup(space), ReadConsistency.Linearizable)).Error;

    private async Task<BackupOpening> OpenAsync(Space space, long revision, CancellationToken cancellation)
    {
        var name = Encoding.UTF8.GetString(space.Prefix.Span);
        var route = await directory.WaitForRouteAsync(space, timeout, clock);
        var opening = route switch
        {
            null => new BackupOpening(null, new KevaFailure(KevaError.NotReady, "The space has just been created or deleted; try again.")),
            { Replica: { } replica, Gateway: var gateway, Views: var views } =>
                await new ReplicaSnapshots(Serve(gateway, views), replica.Store, replica.Checkpoints, clock)
                    .OpenAsync(revision, cancellation),
            { Gateway: var members } => await RemoteSnapshot.OpenAsync(members, name, RequestFor(revision), timeout, clock, cancellation),
        };
        return opening.Failure is { } failure
            ? new BackupOpening(null, BackupSource.GroupFailure(name, failure))
            : opening;
    }

    private OpenSpaceSnapshot RequestFor(long revision) =>
        new(revision) { WantsUpperBound = LocalCapabilities.IsCommon(NodeAbilities.UpperBounds, stores.Views.Current) };

    private KeyValueService Serve(IActorRef gateway, ClusterViewHolder views) =>
        new(gateway, views, timeout, clock) { FindSuccessor = null };
}
