namespace Keva.Node.Contracts;

/// <summary>The addresses of a member, each as <c>host:port</c>.</summary>
internal sealed record MemberAddresses(string PeerAddress, string HttpAddress);
