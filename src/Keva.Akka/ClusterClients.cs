using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Keva.Client;

namespace Keva;

/// <summary>
/// The Keva clients of an actor system. HOCON sections that name the same nodes share one client. All clients are disposed of when the
/// system terminates.
/// </summary>
internal sealed class ClusterClients(ActorSystem system) : IExtension
{
    private readonly ConcurrentDictionary<(string? Addresses, string? Token, string? AuthorityFile), Lazy<KevaClient>> clients = new();

    public static ClusterClients Of(ActorSystem system) => system.WithExtension<ClusterClients, Provider>();

    /// <summary>
    /// Returns the client for a HOCON section. Missing settings have the defaults of <see cref="KevaClientOptions"/>.
    /// </summary>
    public KevaClient For(Config settings)
    {
        return clients.GetOrAdd(
            (TextOf("address"), TextOf("token"), TextOf("authority-file")), named => new Lazy<KevaClient>(() => Create(named))).Value;

        string? TextOf(string name) => settings.GetString(name, "") is { Length: > 0 } text ? text : null;
    }

    private KevaClient Create((string? Addresses, string? Token, string? AuthorityFile) named)
    {
        var client = new KevaClient(
            new KevaClientOptions { Addresses = named.Addresses, Token = named.Token, AuthorityFile = named.AuthorityFile });
        system.RegisterOnTermination(client.Dispose);
        return client;
    }

    public sealed class Provider : ExtensionIdProvider<ClusterClients>
    {
        public override ClusterClients CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
