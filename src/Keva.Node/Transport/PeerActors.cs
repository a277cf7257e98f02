using System.Globalization;
using Akka.Actor;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Dispatch;
using Keva.Raft;

namespace Keva.Node.Transport;

/// <summary>Keeps a <see cref="PeerActor"/> for each node to which this node connects, and knows which of these nodes answer.</summary>
internal sealed class PeerActors(
    IActorContext context, IPeerNetwork network, TransportSettings settings, Random random, Func<PeerHello, string?> validate)
{
    private readonly SortedDictionary<string, (PeerTarget Target, IActorRef Actor)> actors = new(StringComparer.Ordinal);
    private readonly SortedDictionary<NodeId, PeerHello> connected = [];

    // For each node, the actor that is connected to it. If a node moves, the actor for the new address may connect before the actor for the
    // old address reports that its connection has ended.
    private readonly Dictionary<NodeId, IActorRef> reachedBy = [];
    private int createdCount;

    /// <summary>The nodes to which this node is connected.</summary>
    public IReadOnlyCollection<PeerHello> Connected => connected.Values;

    /// <summary>The actor of each node whose id is known.</summary>
    public IReadOnlyDictionary<NodeId, IActorRef> ByNode =>
        actors.Values.Where(entry => !entry.Target.Node.IsNone).ToDictionary(entry => entry.Target.Node, entry => entry.Actor);

    /// <summary>Connects to these nodes, and disconnects from all others. Returns true if this changes anything.</summary>
    public bool Reconcile(IReadOnlyList<PeerTarget> targets, PeerHello greeting)
    {
        var hasChanged = false;
        foreach (var gone in actors.Keys.Except(targets.Select(target => target.Name), StringComparer.Ordinal).ToArray())
        {
            context.Stop(actors[gone].Actor);
            actors.Remove(gone);
            hasChanged = true;
        }

        foreach (var target in targets)
        {
            hasChanged |= Reconcile(target, greeting);
        }

        return hasChanged;
    }

    /// <summary>An actor has connected to the node. Returns false if that actor was stopped meanwhile.</summary>
    public bool OnUp(IActorRef actor, PeerHello remote)
    {
        if (!actors.Values.Any(entry => entry.Actor.Equals(actor)))
        {
            return false;
        }

        reachedBy[remote.Node] = actor;
        connected[remote.Node] = remote;
        return true;
    }

    /// <summary>An actor has lost its connections to the node. Returns false if another actor is connected to the node by now.</summary>
    public bool OnDown(IActorRef actor, PeerHello remote)
    {
        if (!actor.Equals(reachedBy.GetValueOrDefault(remote.Node)))
        {
            return false;
        }

        reachedBy.Remove(remote.Node);
        connected.Remove(remote.Node);
        return true;
    }

    public void Tell(object message)
    {
        foreach (var (_, actor) in actors.Values)
        {
            actor.Tell(message);
        }
    }

    /// <summary>Sends a message to the actor for the node of this name, if there is one.</summary>
    public void Tell(string name, object message)
    {
        if (actors.TryGetValue(name, out var entry))
        {
            entry.Actor.Tell(message);
        }
    }

    private bool Reconcile(PeerTarget target, PeerHello greeting)
    {
        if (actors.TryGetValue(target.Name, out var entry))
        {
            if (entry.Target == target)
            {
                return false;
            }

            if (entry.Target.Addresses.PeerAddress == target.Addresses.PeerAddress)
            {
                actors[target.Name] = (target, entry.Actor);
                entry.Actor.Tell(new PeerExpected(target.Node));
                return true;
            }

            context.Stop(entry.Actor);
        }

        var address = target.Addresses.PeerAddress;
        var expected = target.Node;
        var peerRandom = new Random(random.Next());
        var node = context.Self;
        var actor = context.ActorOf(
            ActorProps.Create(() => new PeerActor(address, expected, greeting, network, settings, peerRandom, validate, node)),
            string.Create(CultureInfo.InvariantCulture, $"peer-{target.Name}-{++createdCount}"));
        actors[target.Name] = (target, actor);
        return true;
    }
}
