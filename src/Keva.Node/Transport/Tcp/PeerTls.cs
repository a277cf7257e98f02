using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Keva.Node.Base.Network;
using Keva.Node.Security;

namespace Keva.Node.Transport.Tcp;

/// <summary>
/// TLS between nodes. The TLS handshake comes first, so Keva's own handshake (preface and greeting) is encrypted, too. Both sides present
/// a certificate. If a certificate is not trusted, the TLS handshake still succeeds, and the node then refuses the connection in Keva's own
/// protocol. This way both sides can log the reason. A TLS alert would not carry the reason.
/// </summary>
/// <param name="certificates">The node's own certificate, and the authorities that it trusts.</param>
internal sealed class PeerTls(CertificateStore certificates)
{
    private const SslProtocols Versions = SslProtocols.Tls12 | SslProtocols.Tls13;
    private const string PlaintextRefused =
        "it does not use TLS, and this node accepts only TLS: give it certificates ([security] in its keva.toml)";

    public bool DialsTls => certificates.Mode.DialsTls();

    /// <summary>Finds out whether an accepted connection uses TLS, and secures it if so.</summary>
    /// <exception cref="AuthenticationException">The TLS handshake failed.</exception>
    public async Task<PeerChannel> AcceptAsync(Socket socket, CancellationToken cancellation)
    {
        var first = new byte[1];
        var isThere = await socket.ReceiveAsync(first, SocketFlags.Peek, cancellation) > 0;
        if (!isThere || FirstByte.Classify(first[0]) != ConnectionKind.Tls)
        {
            return new PeerChannel(socket) { RefusalReason = certificates.Mode.AcceptsPlaintext() ? null : PlaintextRefused };
        }

        return await SecureAsync(socket, tunnel: null, (stream, validator) => stream.AuthenticateAsServerAsync(
            new SslServerAuthenticationOptions
            {
                ServerCertificateContext = certificates.Current.Context,
                ClientCertificateRequired = true,
                CertificateChainPolicy = certificates.Current.Policy(),
                RemoteCertificateValidationCallback = validator.Validate,
                EnabledSslProtocols = Versions,

                // Resumption is off because a resumed TLS session contains the peer's certificate, but not the intermediate certificates.
                // Without them, the chain cannot be verified.
                AllowTlsResume = false,
            },
            cancellation));
    }

    /// <summary>Secures a connection that this node has opened, or the splice inside <paramref name="tunnel"/>.</summary>
    /// <exception cref="AuthenticationException">The TLS handshake failed.</exception>
    public Task<PeerChannel> DialAsync(Socket socket, PeerChannel? tunnel, string host, CancellationToken cancellation) =>
        SecureAsync(socket, tunnel, (stream, validator) => stream.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = IPAddress.TryParse(host, out _) ? "" : host,
                ClientCertificateContext = certificates.Current.Context,
                CertificateChainPolicy = certificates.Current.Policy(),
                RemoteCertificateValidationCallback = validator.Validate,
                EnabledSslProtocols = Versions,
                AllowTlsResume = false,
            },
            cancellation));

    private async Task<PeerChannel> SecureAsync(Socket socket, PeerChannel? tunnel, Func<SslStream, PeerValidator, Task> authenticate)
    {
        var stream = new SslStream(tunnel?.Input ?? new NetworkStream(socket, ownsSocket: false));
        try
        {
            var validator = new PeerValidator(certificates.Lifetimes);
            await authenticate(stream, validator);
            return new PeerChannel(socket, stream)
            {
                Tunnel = tunnel,
                RefusalReason = validator.Problem,
                Certificate = stream.RemoteCertificate as X509Certificate2,
                OnAuthorityRemoved = validator.AuthorityRemoved.Register(socket.Dispose),
            };
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    private sealed class PeerValidator(AuthorityLifetimes lifetimes)
    {
        public string? Problem { get; private set; } = "it shows no certificate";

        public CancellationToken AuthorityRemoved { get; private set; }

        public bool Validate(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
        {
            Problem = PeerTrust.ValidateChain(certificate, chain, errors);
            AuthorityRemoved = Problem is null ? lifetimes.RemovalOf(chain!) : CancellationToken.None;
            return true;
        }
    }
}
