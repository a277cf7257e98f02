using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport;

namespace Keva.Node.Transport.Associations;

/// <summary>Gives each transport of Akka.Remote access to its <see cref="AssociationLane"/>.</summary>
/// <param name="lanes">The lanes, by scheme.</param>
internal sealed class RemotingSetup(IReadOnlyDictionary<string, AssociationLane> lanes) : Akka.Actor.Setup.Setup
{
    public IReadOnlyDictionary<string, AssociationLane> Lanes => lanes;
}

/// <summary>
/// Makes an <see cref="AssociationLane"/> a transport of Akka.Remote. Akka creates one for each entry of
/// <c>akka.remote.enabled-transports</c>.
/// </summary>
internal sealed class LaneTransport : Akka.Remote.Transport.Transport
{
    private readonly AssociationLane lane;

    public LaneTransport(ActorSystem system, Config config)
    {
        // Akka's passive connections must be off, because they make one connection serve both directions. If both nodes connect at the same
        // time after a restart, there are two connections. Each node could then send on the connection that the other node does not read,
        // and the nodes would never recover.
        if (system.Settings.Config.GetBoolean("akka.remote.use-passive-connections"))
        {
            throw new ConfigurationException("akka.remote.use-passive-connections must be off");
        }

        System = system;
        Config = config;
        lane = system.Settings.Setup.Get<RemotingSetup>().Value.Lanes[config.GetString("scheme")];
        SchemeIdentifier = lane.Scheme;
        MaximumPayloadBytes = lane.MaxPayloadBytes;
    }

    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen() =>
        Task.FromResult((lane.LocalAddress, lane.Listener));

    public override bool IsResponsibleFor(Address remote) => true;

    public override async Task<AssociationHandle> Associate(Address remoteAddress) => await lane.TakeAsync(remoteAddress);

    /// <summary>Does nothing: the sockets belong to the network, which outlives the actor system.</summary>
    public override Task<bool> Shutdown() => Task.FromResult(true);
}
