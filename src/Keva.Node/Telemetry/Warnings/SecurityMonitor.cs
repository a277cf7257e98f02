using System.Net;
using System.Net.Sockets;
using Keva.Node.Base.Network;
using Keva.Node.Security;
using Keva.Node.Security.Admission;
using Keva.Node.Security.Tls;

namespace Keva.Node.Telemetry.Warnings;

/// <summary>Reports the state of the node's TLS to the rules for warnings.</summary>
/// <param name="certificates">The node's certificate; null without TLS.</param>
/// <param name="exposedAddress">An address at which other machines reach the node; null if there is none.</param>
internal sealed class SecurityMonitor(CertificateStore? certificates, string? exposedAddress, AddressAdmission admission)
{
    private readonly TlsMode mode = certificates?.Mode ?? TlsMode.Off;

    public SecurityMeasurements Measurements
    {
        get
        {
            var current = certificates?.Current;
            return new SecurityMeasurements(
                mode.AcceptsPlaintext() ? exposedAddress : null,
                mode is TlsMode.Accept or TlsMode.Send,
                current is null ? null : (current.NotBefore, current.NotAfter),
                certificates?.Problem)
            {
                SecuredAddress = mode.AcceptsPlaintext() ? null : exposedAddress,
                Refused = admission.Refused,
            };
        }
    }

    /// <summary>Finds an address at which other machines reach the node. Returns null if there is none.</summary>
    /// <param name="peers">The addresses on which the node listens for other nodes.</param>
    /// <param name="users">The address for users.</param>
    /// <param name="isEverywhere">Whether the node listens for users on all addresses of the machine.</param>
    public static string? FindExposedAddress(IReadOnlyList<IPEndPoint> peers, HostAndPort users, bool isEverywhere)
    {
        if (peers.FirstOrDefault(local => !IPAddress.IsLoopback(local.Address)) is { } open)
        {
            return open.ToString();
        }

        if (isEverywhere)
        {
            return new IPEndPoint(IPAddress.Any, users.Port).ToString();
        }

        try
        {
            return ListeningAddresses.ForHost(users.Host).All(IPAddress.IsLoopback) ? null : users.ToString();
        }
        catch (SocketException)
        {
            // The host name cannot be resolved. The node will report this error when it starts to listen.
            return null;
        }
    }
}
