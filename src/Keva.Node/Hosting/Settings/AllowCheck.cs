using System.Net;
using System.Net.Sockets;
using Keva.Journal.Directories;
using Keva.Node.Base.Network;
using Keva.Node.Configuration;
using Keva.Node.Services.Access;

namespace Keva.Node.Hosting.Settings;

/// <summary>
/// Before release 2.0, a node admitted every machine, so nobody knows which machines use such a node. An upgrade must lock none of them out
/// by surprise. So the node starts only once the operator has set <c>security.allow</c>.
/// </summary>
internal static class AllowCheck
{
    public static IEnumerable<ConfigurationProblem> Run(IEnumerable<SettingsLoadResult> nodes) =>
        nodes.Select(node => node.Settings).OfType<NodeSettings>().Select(FindProblem).OfType<ConfigurationProblem>();

    /// <summary>Returns null if the node may start.</summary>
    public static ConfigurationProblem? FindProblem(NodeSettings settings)
    {
        if (settings.Security.Allow.IsChosen || !WasOpenByDefault(settings.WorkingDirectory) || FindOpenPort(settings) is not { } port)
        {
            return null;
        }

        return new ConfigurationProblem(
            new ConfigurationOrigin(OriginKind.Reference, "security.allow"),
            $"{settings.WorkingDirectory} is from a release that admitted every machine at {port}, and this release does not. "
            + "Name the networks of your applications and nodes, as in --allow 10.0.0.0/24, or allow = '10.0.0.0/24' under [security] in "
            + "keva.toml. The value none admits only this machine, the members, and the hosts in --join or keva.toml. "
            + "If applications use other names than the nodes' own, also set http.hosts");
    }

    private static bool WasOpenByDefault(string directory)
    {
        try
        {
            return WorkingDirectory.PeekIdentity(directory) is { IsClosedByDefault: false };
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The node reports an unreadable directory when it opens it.
            return false;
        }
    }

    private static HostAndPort? FindOpenPort(NodeSettings settings)
    {
        if (!settings.Security.RequiresTokens && !AccessFiles.AreTokensRequiredIn(settings.WorkingDirectory))
        {
            if (settings.Http.ListenEverywhere)
            {
                return settings.HttpEndpoint with { Host = IPAddress.Any.ToString() };
            }

            HostAndPort?[] forClients = [settings.HttpEndpoint, settings.EtcdEndpoint];
            if (forClients.OfType<HostAndPort>().FirstOrDefault(IsBeyondLoopback) is { } open)
            {
                return open;
            }
        }

        return settings.Security.Mode.AcceptsPlaintext() && IsBeyondLoopback(settings.PeerEndpoint) ? settings.PeerEndpoint : null;
    }

    private static bool IsBeyondLoopback(HostAndPort endpoint)
    {
        try
        {
            return !ListeningAddresses.ForHost(endpoint.Host).All(IPAddress.IsLoopback);
        }
        catch (SocketException)
        {
            // A name that needs a name server is hardly a name of loopback.
            return true;
        }
    }
}
