using System.Globalization;
using Akka.Actor;
using Keva.Journal.Checkpoints;
using Keva.Node.Contracts;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Group.Checkpoints;
using Keva.Node.Routing;
using Keva.Node.Routing.Forwarding;
using Keva.Raft;
using Keva.Store.Spaces;

namespace Keva.Node.Placement.Replicas;

/// <summary>Starts and stops this node's replicas, so that they match the table of spaces. It publishes the route to each space.</summary>
/// <param name="context">The context of the <see cref="SpacesActor"/>, which becomes the parent of the replicas.</param>
internal sealed class HostedSpaces(IActorContext context, SpaceReplicaSetup setup, SpaceHealthMonitor health, RoutingActors routing)
{
    /// <summary>Once in this many ticks, the node asks the members of the other spaces for their status.</summary>
    private const int TicksPerSurvey = 4;

    private static readonly SpaceStatus NotLoaded =
        SpaceStatus.Unknown(new KevaFailure(KevaError.NotReady, "it is still loading its data"));

    private readonly SortedDictionary<uint, HostedSpace> hosted = [];

    // The open checkpoint stores, by Raft group. A new replica of the same space reuses the open store, because only one store can have a
    // checkpoint file open.
    private readonly Dictionary<uint, ICheckpointStore> checkpoints = [];

    // The actors that are still running although their space is no longer in the table, each with that space.
    private readonly Dictionary<IActorRef, Space> ending = [];
    private SpaceTable table = SpaceTable.Empty;
    private uint replicasStarted;
    private int ticks;

    /// <summary>Whether the table is known to be at least as new as this process.</summary>
    public bool IsConfirmed { get; private set; }

    public IActorRef[] Replicas => [.. hosted.Values.Select(host => host.Replica).OfType<IActorRef>()];

    /// <summary>A space whose first checkpoint is complete on this node, although the table does not say so yet.</summary>
    public Space? Filled => hosted.Values.FirstOrDefault(host => host.IsFilled && table.RefillOf(host.Space) is not null)?.Space;

    private NodeId ThisNode => setup.Identity.Self;

    public void Reconcile(SpaceTable next)
    {
        table = next;
        foreach (var (group, host) in hosted.Where(entry => table.All.All(space => space.Group != entry.Key)).ToArray())
        {
            Drop(group, host);
        }

        var leaders = SpacePlacement.PreferredLeaders(table);
        foreach (var space in table.All)
        {
            var change = new SpaceChanged(space, leaders[space.Group]);
            var host = hosted.GetValueOrDefault(space.Group) ?? Add(change);
            host.Change = change;
            routing.Forwarder.Tell(change);
            host.Replica?.Tell(change);
            Host(host);
        }
    }

    public void Confirm()
    {
        IsConfirmed = true;
        foreach (var host in hosted.Values)
        {
            host.Replica?.Tell(TableConfirmed.Instance);
            Host(host);
        }
    }

    public void Tick()
    {
        var isSurveyDue = ticks++ % TicksPerSurvey == 0;
        foreach (var host in hosted.Values)
        {
            Host(host);
            host.Replica?.Tell(CheckSpace.Instance);
            if (host is { IsAsking: false, LacksStatus: true } && (isSurveyDue || !health.HasReportOf(host.Space)))
            {
                AskForStatus(host);
            }
        }
    }

    /// <summary>Updates the routes and asks for the status of the other spaces now, instead of at the next periodic check.</summary>
    public void Refresh()
    {
        foreach (var host in hosted.Values)
        {
            host.PublishRoute(setup.Directory, ThisNode, IsConfirmed);
            if (host.LacksStatus)
            {
                AskForStatus(host);
            }
        }
    }

    public void OnStatus(StatusReported message)
    {
        if (hosted.TryGetValue(message.Group, out var host))
        {
            host.IsAsking = false;
            health.OnStatus(host.Space, message.Status);
        }
    }

    public void OnFindReplica(FindReplica message, IActorRef sender)
    {
        if (message.Node != ThisNode && hosted.TryGetValue(message.Group, out var host))
        {
            host.Remote.Forward(new AskMember(message.Node, DescribeReplica.Instance));
        }
        else
        {
            sender.Tell(Describe(message));
        }
    }

    public void OnPeekCheckpoint(PeekCheckpoint message, IActorRef sender)
    {
        if (setup.Checkpoints.Exists(new GroupId(message.Group)))
        {
            CheckpointsOf(message.Group).Load(new CheckpointLoader(result => sender.Tell(result, ActorRefs.NoSender)));
        }
        else
        {
            sender.Tell(NoCheckpoint.Instance);
        }
    }

    public void OnInspected(ReplicaInspected message)
    {
        if (hosted.TryGetValue(message.Group, out var host))
        {
            host.Inspected = message;
            host.IsInspecting = false;
        }
    }

    public void OnOpenRefill(OpenRefill message) => hosted.GetValueOrDefault(message.Group)?.Refiller?.Forward(message);

    public void OnRefillDone(RefillDone message)
    {
        if (hosted.TryGetValue(message.Group, out var host) && host.Refiller is { } refiller)
        {
            context.Stop(refiller);
            host.Refiller = null;
            host.IsFilled = true;
            if (table.RefillOf(host.Space)?.Origin is { } origin)
            {
                DeleteCheckpoints(origin.Group);
            }
        }
    }

    public void OnReplicaLoaded(ReplicaLoaded message, IActorRef sender)
    {
        if (hosted.Values.FirstOrDefault(host => sender.Equals(host.Replica)) is { } host)
        {
            host.Loaded = message with { Route = message.Route with { Others = host.Remote } };
            Host(host);
        }
    }

    // The table may want a replica here again while this one closes. Clients must not return to this one, because it would never answer.
    public void OnReplicaCloses(ReplicaCloses message, IActorRef sender)
    {
        if (hosted.Values.FirstOrDefault(host => sender.Equals(host.Replica)) is { } host)
        {
            host.IsClosing = true;
            host.PublishRoute(setup.Directory, ThisNode, IsConfirmed);
        }

        routing.Responder.Forward(message);
    }

    public void OnReplicaGone(IActorRef sender)
    {
        if (hosted.Values.FirstOrDefault(host => sender.Equals(host.Replica)) is { } host)
        {
            // If the space needs a replica here again, the next check starts a new one.
            host.Replica = null;
            host.Loaded = null;
            host.HasLeft = true;
            host.Inspected = null;
            host.IsInspecting = false;
            host.IsClosing = false;
            host.PublishRoute(setup.Directory, ThisNode, IsConfirmed);
        }
        else
        {
            OnEnded(sender);
        }
    }

    public void OnReplicaRetired(ReplicaRetired message, IActorRef sender)
    {
        var space = ending[sender];
        ending.Remove(sender);
        if (SuccessorOf(space.Group) is { } successor)
        {
            hosted[successor.Group].OriginLog = message.Log;
            Host(hosted[successor.Group]);
        }
        else
        {
            var props = setup.Workers.SetAside(setup, space, CheckpointsOf(space.Group), message.Log);
            ending.Add(context.Watch(context.ActorOf(props, NameOf("aside", space))), space);
        }
    }

    public void OnEnded(IActorRef actor)
    {
        if (ending.Remove(actor, out var space) && SuccessorOf(space.Group) is null)
        {
            DeleteCheckpoints(space.Group);
        }
        else if (hosted.Values.FirstOrDefault(host => actor.Equals(host.Refiller)) is { } host)
        {
            host.Refiller = null;
        }
    }

    private static string NameOf(string kind, Space space) => string.Create(CultureInfo.InvariantCulture, $"{kind}-{space.Group}");

    private SpaceStatus Describe(FindReplica request)
    {
        var host = IsConfirmed || request.AcceptsOldTable ? hosted.GetValueOrDefault(request.Group) : null;
        var status = host?.Describe(setup);
        if (status is not { LastEntry: not null, Content: null })
        {
            return status ?? NotLoaded;
        }

        // An inspection takes as much memory as the replica, so only one runs at a time.
        if (!hosted.Values.Any(one => one.IsInspecting))
        {
            host!.IsInspecting = true;
            host.Replica!.Tell(InspectReplica.Instance);
        }

        return NotLoaded;
    }

    private HostedSpace Add(SpaceChanged change)
    {
        var remote = ForwarderActor.GatewayOf(routing.Forwarder, new GroupId(change.Space.Group));
        var host = new HostedSpace(change, remote, new ClusterViewHolder(setup.InitialView, GroupStatusSource.Instance))
        {
            HadReplica = setup.Checkpoints.Exists(new GroupId(change.Space.Group)),
        };
        hosted.Add(change.Space.Group, host);
        return host;
    }

    private void Drop(uint group, HostedSpace host)
    {
        hosted.Remove(group);
        health.Remove(group);
        setup.Directory.Remove(group);
        routing.Forwarder.Tell(new GroupDropped(new GroupId(group)));
        var isOrigin = SuccessorOf(group) is not null;
        if (host.Replica is { } replica)
        {
            replica.Tell(isOrigin || IsReplaced(host.Space) ? RetireReplica.Instance : SpaceDropped.Instance);
            ending.Add(replica, host.Space);
        }
        else if (host.Refiller is { } refiller)
        {
            ending.Add(context.Watch(refiller), host.Space);
            context.Stop(refiller);
        }
        else if (!isOrigin)
        {
            DeleteCheckpoints(group);
        }
    }

    /// <summary>The space that this node must rebuild from its replica of the given group; null if there is none.</summary>
    private Space? SuccessorOf(uint group) =>
        table.All.FirstOrDefault(space => table.RefillOf(space) is { Origin: { } origin } refill
            && origin.Group == group && refill.Node == ThisNode.Value);

    /// <summary>Starts the replica if there should be one, and chooses how clients' requests reach the space.</summary>
    private void Host(HostedSpace host)
    {
        if (table.RefillOf(host.Space) is { } refill)
        {
            Refill(host, refill);
        }
        else if (host.Refiller is { } refiller)
        {
            // The table was old, and the refill was filled before this process started.
            context.Watch(refiller);
            context.Stop(refiller);
        }
        else if (host.Replica is null && host.NeedsReplica(ThisNode))
        {
            StartReplica(host);
        }

        host.PublishRoute(setup.Directory, ThisNode, IsConfirmed);
    }

    private void StartReplica(HostedSpace host)
    {
        // Each replica numbers its writes from 1, and the space's log may still contain the writes of an earlier replica on this node. A
        // session of its own keeps the new replica from answering a client with the result of such an old write.
        replicasStarted++;
        var session = setup.Gateway.Session + replicasStarted;

        // Random is not thread-safe, so each actor gets its own instance.
        var own = setup with { Gateway = setup.Gateway with { Session = session }, Random = new Random(setup.Random.Next()) };
        var change = host.Change;
        var responder = routing.Responder;
        var checkpoint = CheckpointsOf(host.Space.Group);
        host.Replica = context.ActorOf(
            ActorProps.Create(() => new SpaceReplicaActor(own, change, checkpoint, responder)),
            NameOf($"replica{replicasStarted}", host.Space));
        if (IsConfirmed)
        {
            host.Replica.Tell(TableConfirmed.Instance);
        }
    }

    private void Refill(HostedSpace host, SpaceRefill refill)
    {
        var isOriginRunning = refill.Origin is { } running && ending.Values.Any(one => one.Group == running.Group);
        if (refill.Node == ThisNode.Value && host is { Refiller: null, IsFilled: false } && IsConfirmed && !isOriginRunning)
        {
            var space = host.Space;
            var target = CheckpointsOf(host.Space.Group);
            var origin = refill.Origin is { } former ? new RefillOrigin(former, CheckpointsOf(former.Group), host.OriginLog) : null;
            host.OriginLog = null;
            host.Refiller = context.ActorOf(setup.Workers.Refill(setup, space, target, origin), NameOf("refill", space));
        }
    }

    /// <summary>Whether a rebuild or a restore has given the space a new group. Only such a group begins at no entry of group 0.</summary>
    private bool IsReplaced(Space space) => table.Named(space.Name) is { Start.Index: 0 } successor && successor.Group != space.Group;

    private ICheckpointStore CheckpointsOf(uint group) =>
        checkpoints.TryGetValue(group, out var open) ? open : checkpoints[group] = setup.Checkpoints.Open(new GroupId(group));

    private void DeleteCheckpoints(uint group)
    {
        if (checkpoints.Remove(group))
        {
            setup.Checkpoints.Delete(new GroupId(group));
            setup.Groups.Quarantine.Commits.Remove(new GroupId(group));
        }
    }

    private void AskForStatus(HostedSpace host)
    {
        var self = (IInternalActorRef)context.Self;
        var group = host.Space.Group;
        host.IsAsking = true;
        host.Remote.Tell(
            AskSpaceStatus.Instance,
            new ReplyRef(self.Provider, status => self.Tell(new StatusReported(group, (SpaceStatus)status), ActorRefs.NoSender)));
    }
}
