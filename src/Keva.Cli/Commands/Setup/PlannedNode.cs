using System.Net;
using Keva.Cli.Hosting;
using Keva.Cli.Printing;
using Keva.Cli.Security;
using Keva.Node.Base.Network;

namespace Keva.Cli.Commands.Setup;

/// <summary>A node as the user names it to <c>keva init</c>.</summary>
/// <param name="Name">The node's identity, and the name of its folder.</param>
/// <param name="Peer">The address for other nodes.</param>
/// <param name="Hosts">The host names and addresses in the node's certificate.</param>
internal sealed record PlannedNode(string Name, HostAndPort Peer, IReadOnlyList<string> Hosts)
{
    // A node with one of these names would share a file or a folder with the operator.
    private static readonly string[] Reserved =
        [OperatorFolder.Name, CertificateDirectory.AuthorityName, CertificateDirectory.GossipKeyName];

    public HostAndPort User => Peer with { Port = Peer.Port + SeedList.UserPortOffset };

    /// <param name="text"><c>ADDRESS</c> or <c>NAME,ADDRESS[,ALIAS…]</c>. The address may have a port.</param>
    /// <exception cref="InputException">The text names no usable node.</exception>
    public static PlannedNode From(string text)
    {
        var parts = text.Split(',', StringSplitOptions.TrimEntries);
        var peer = AddressOf(parts[Math.Min(1, parts.Length - 1)]);
        var name = parts.Length > 1 ? parts[0] : SeedList.NameOf(peer);
        string[] hosts = [peer.Host, .. parts.Skip(2)];
        if (parts.Length > 1 && name.Contains('.', StringComparison.Ordinal) && IPAddress.TryParse(name, out _))
        {
            throw new InputException($"'{text}' would be one node named '{name}'; put spaces between hosts");
        }

        if (Reserved.Contains(name, StringComparer.OrdinalIgnoreCase))
        {
            throw new InputException($"the name '{name}' is reserved; give the node another one, as in db1,{peer.Host}");
        }

        if (hosts.Append(name).FirstOrDefault(host => !FitsCertificate(host)) is { } unfit)
        {
            throw new InputException($"'{unfit}' cannot stand in a certificate; write the host as NAME,ADDRESS, such as db1,10.0.0.1");
        }

        return CertCommand.ValidateNode(name, hosts) is { } problem ? throw new InputException(problem) : new(name, peer, hosts);
    }

    // The zone of an IPv6 address (%eth0) means something on one machine only.
    private static bool FitsCertificate(string host) =>
        !host.Contains('%', StringComparison.Ordinal) && !host.Split('.').Any(label => label is [] or ['-', ..] or [.., '-']);

    private static HostAndPort AddressOf(string text)
    {
        var host = text is ['[', .. var inner, ']'] ? inner : text;
        if (HostAndPort.ProblemWithHost(host) is not { } problemWithHost)
        {
            return new HostAndPort(host, SeedList.PeerPort);
        }

        if (!HostAndPort.TryParse(text, out var address, out var problem))
        {
            throw new InputException(text.Contains(':', StringComparison.Ordinal) ? problem : problemWithHost);
        }

        return address;
    }
}
