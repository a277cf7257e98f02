using System.Collections.Frozen;
using System.Text;
using Akka.Actor;
using Keva.Journal.Checkpoints;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Statistics;
using Keva.Store.Spaces;

namespace Keva.Node.Routing;

/// <summary>How this node reaches a space.</summary>
/// <param name="Gateway">The actor that takes requests for the space's keys.</param>
/// <param name="Views">The members of the space's Raft group, as this node sees them.</param>
/// <param name="Replica">The replica on this node; null if this node has none.</param>
internal sealed record SpaceRoute(IActorRef Gateway, ClusterViewHolder Views, SpaceReplica? Replica)
{
    /// <summary>The actor that asks the other members of the space.</summary>
    public IActorRef Others { get; init; } = Gateway;

    /// <summary>The status as the replica on this node sees it; null if another member must be asked.</summary>
    public SpaceStatus? OwnStatus => Replica is null ? null : SpaceStatus.Of(Views, Replica.Statistics);
}

/// <summary>A replica of a space on this node.</summary>
/// <param name="Statistics">The size of the space's data.</param>
/// <param name="Store">The actor with the space's state.</param>
/// <param name="Checkpoints">The space's checkpoint.</param>
internal sealed record SpaceReplica(StoreStatistics Statistics, IActorRef Store, ICheckpointStore Checkpoints)
{
    public GatewayStatistics Requests { get; init; } = new();
}

/// <summary>Knows which spaces exist, and how this node reaches them. Any thread may read the directory.</summary>
internal sealed class SpaceDirectory
{
    private readonly Lock gate = new();
    private readonly HashSet<(Func<bool> Condition, TaskCompletionSource<bool> Met)> waiters = [];
    private volatile SpaceTable table = SpaceTable.Empty;
    private volatile FrozenDictionary<uint, SpaceRoute> routes = FrozenDictionary<uint, SpaceRoute>.Empty;

    /// <summary>
    /// The table of spaces, as of the last log entry that this node has applied. Only the store actor of the cluster's main Raft group
    /// (group 0) sets this property. It does so before it answers any request that depends on the new table.
    /// </summary>
    public SpaceTable Table
    {
        get => table;
        set
        {
            Revisions.Features = new ClusterFeatures(HasGroups: !value.IsEmpty, HasLayout: GroupsWithoutLayout.MayHaveMovedKeys(value));
            table = value;
            WakeWaiters();
        }
    }

    public RevisionClock Revisions { get; init; } = new(TimeProvider.System);

    public ClusterFeatures Features => Revisions.Features;

    public IActorRef MainGateway { get; set; } = ActorRefs.Nobody;

    public KeyUsage Usage { get; } = new();

    /// <summary>The route to the space; null if the space is so new that this node has not set up a route yet.</summary>
    public SpaceRoute? Find(Space space) => routes.GetValueOrDefault(space.Group);

    /// <summary>The actor that takes the group's requests: the gateway of a replica, or the forwarder. Null without a route.</summary>
    public IActorRef? GatewayOf(RaftGroup? group) => group switch
    {
        { Record: { } space } => Find(space)?.Gateway,
        { IsMain: true } => MainGateway,
        _ => null,
    };

    public bool HasReplica(RaftGroup group) => group.Record is not { } space || Find(space)?.Replica is not null;

    /// <summary>The spaces whose replica on this node serves clients.</summary>
    public IReadOnlyList<SpaceMeasurements> Replicas =>
    [
        .. table.All
            .Select(space => (space.Prefix, Route: Find(space)))
            .Where(space => space.Route?.Replica is not null)
            .Select(space => new SpaceMeasurements(
                Encoding.UTF8.GetString(space.Prefix.Span),
                space.Route!.Views.Current,
                space.Route.Views.Statistics,
                space.Route.Replica!.Statistics,
                space.Route.Replica.Requests,
                space.Route.Views.WasReady)),
    ];

    /// <summary>Sets the route that requests take to the space. Can be called from any thread.</summary>
    public void Set(uint group, SpaceRoute route) =>
        Replace(known => known.Where(other => other.Key != group).Append(KeyValuePair.Create(group, route)));

    /// <summary>Removes the route of a group that no longer exists.</summary>
    public void Remove(uint group) => Replace(known => known.Where(other => other.Key != group));

    /// <summary>Returns null on timeout, and as soon as the space is deleted.</summary>
    public async Task<SpaceRoute?> WaitForRouteAsync(Space space, TimeSpan timeout, TimeProvider clock)
    {
        var wasListed = IsListed();
        await WaitUntilAsync(() => Find(space) is not null || (wasListed && !IsListed()), timeout, clock);
        return Find(space);

        bool IsListed() => table.All.Any(other => other.Group == space.Group);
    }

    /// <summary>Waits until a condition on the table or on a route holds. Returns false on timeout.</summary>
    public async Task<bool> WaitUntilAsync(Func<bool> condition, TimeSpan timeout, TimeProvider clock)
    {
        var met = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (gate)
        {
            if (condition())
            {
                return true;
            }

            waiters.Add((condition, met));
        }

        using var timer = clock.CreateTimer(_ => met.TrySetResult(false), state: null, timeout, Timeout.InfiniteTimeSpan);
        var isMet = await met.Task;
        lock (gate)
        {
            waiters.Remove((condition, met));
        }

        return isMet;
    }

    private void Replace(Func<IEnumerable<KeyValuePair<uint, SpaceRoute>>, IEnumerable<KeyValuePair<uint, SpaceRoute>>> change)
    {
        lock (gate)
        {
            routes = change(routes).ToFrozenDictionary();
        }

        WakeWaiters();
    }

    private void WakeWaiters()
    {
        List<TaskCompletionSource<bool>> due;
        lock (gate)
        {
            due = [.. waiters.Where(waiter => waiter.Condition()).Select(waiter => waiter.Met)];
        }

        due.ForEach(met => met.TrySetResult(true));
    }
}
