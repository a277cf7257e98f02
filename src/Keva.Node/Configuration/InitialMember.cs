using Keva.Node.Base.Network;

namespace Keva.Node.Configuration;

/// <summary>A member with which a new cluster begins.</summary>
/// <param name="Name">The name of the node.</param>
/// <param name="PeerEndpoint">The address for other nodes.</param>
/// <param name="HttpEndpoint">The address for users.</param>
internal sealed record InitialMember(string Name, HostAndPort PeerEndpoint, HostAndPort HttpEndpoint);
