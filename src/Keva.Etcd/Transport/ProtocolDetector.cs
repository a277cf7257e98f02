using System.Buffers;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Keva.Node.Base.Network;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Keva.Etcd.Transport;

/// <summary>
/// Lets one port serve HTTP/1.1 and HTTP/2, also without TLS. Kestrel chooses between the two only by what TLS has negotiated. So this
/// class looks at a connection's first bytes, and reports them to Kestrel as such a negotiation.
/// </summary>
internal sealed class ProtocolDetector : ITlsConnectionFeature, ITlsApplicationProtocolFeature
{
    private static readonly ProtocolDetector Http2 = new();
    private static readonly TimeSpan FirstBytesTimeout = TimeSpan.FromMinutes(2);

    public ReadOnlyMemory<byte> ApplicationProtocol => SslApplicationProtocol.Http2.Protocol;

    public X509Certificate2? ClientCertificate { get => null; set => throw new NotSupportedException(); }

    // Every connection of HTTP/2 begins with these bytes (RFC 9113, §3.4).
    private static ReadOnlySpan<byte> Preface => "PRI"u8;

    public static ConnectionDelegate Middleware(ConnectionDelegate next) => async connection =>
    {
        if (await TryDetectAsync(connection))
        {
            await next(connection);
        }
    };

    public Task<X509Certificate2?> GetClientCertificateAsync(CancellationToken cancellationToken) => Task.FromResult(ClientCertificate);

    private static async Task<bool> TryDetectAsync(ConnectionContext connection)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(
            connection.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>().ConnectionClosedRequested);
        deadline.CancelAfter(FirstBytesTimeout);
        try
        {
            var start = (await connection.Transport.Input.ReadAtLeastAsync(Preface.Length, deadline.Token)).Buffer;
            if (new SequenceReader<byte>(start).IsNext(Preface))
            {
                connection.Features.Set<ITlsConnectionFeature>(Http2);
                connection.Features.Set<ITlsApplicationProtocolFeature>(Http2);
            }

            connection.Transport.Input.AdvanceTo(start.Start);
            return true;
        }
        catch (Exception exception) when (ConnectionErrors.IsDisconnect(exception))
        {
            return false;
        }
    }
}
