using Akka.Actor;
using Akka.Configuration;
using Akka.Discovery;
using Keva.Client;

namespace Keva.Discovery;

/// <summary>
/// The discovery method <c>serf</c> for Akka.Discovery. It asks one Keva node for the members that take part in the Keva cluster's gossip
/// protocol. <c>WithKevaDiscovery</c> adds its settings at <c>akka.discovery.serf</c>.
/// </summary>
public sealed class SerfDiscovery : ServiceDiscovery
{
    private readonly KevaClient client;

    /// <summary>Used by Akka.Discovery, which passes the settings of the method.</summary>
    public SerfDiscovery(ExtendedActorSystem system, Config settings)
        : this(ClusterClients.Of(system).For(settings))
    {
    }

    internal SerfDiscovery(KevaClient client) => this.client = client;

    /// <summary>The configuration that <c>WithKevaDiscovery</c> adds.</summary>
    public static Config DefaultConfiguration() => ConfigurationFactory.FromResource<SerfDiscovery>("Keva.Discovery.reference.conf");

    /// <summary>
    /// Returns the live members of the Keva cluster that the lookup names. The result is empty if there is no such cluster.
    /// </summary>
    /// <param name="lookup">
    /// The lookup's service name is the name of a Keva cluster. Its port name is the name of the gossip tag in which members publish their
    /// port. The default tag is <c>http</c>.
    /// </param>
    /// <param name="resolveTimeout">How long to wait for an answer from a node.</param>
    /// <exception cref="TimeoutException">No node answered in that time.</exception>
    public override async Task<Resolved> Lookup(Lookup lookup, TimeSpan resolveTimeout)
    {
        using var deadline = new CancellationTokenSource(resolveTimeout);
        try
        {
            var members = await client.Operations.GetGossipMembersAsync(deadline.Token).ConfigureAwait(false);
            return new Resolved(lookup.ServiceName, SerfTargets.Resolve(members, lookup));
        }
        catch (OperationCanceledException exception)
        {
            throw new TimeoutException($"No node of Keva has returned the members of the gossip within {resolveTimeout}.", exception);
        }
    }
}
