using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Keva.Node.Hosting;
using Keva.Node.Http.Connections;
using Keva.Node.Security;

namespace Keva.Etcd.Transport;

/// <summary>A feature of a connection: the common name in the client's verified certificate.</summary>
internal sealed record ClientName(string Name);

/// <summary>TLS as on the HTTP port, but with HTTP/2, and with an optional certificate of the client.</summary>
internal static class EtcdTls
{
    private const string ClientAuthentication = "1.3.6.1.5.5.7.3.2";
    private const string CommonName = "2.5.4.3";

    public static UserTls Create(FrontSetup node, CertificateStore certificates) => new(
        certificates, (connection, reason) => node.Connections.Refuse(connection.RemoteEndPoint, reason), () => node.Services.View.SelfName)
    {
        BeforeHandshake = (connection, options) =>
        {
            options.ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11];
            options.ClientCertificateRequired = true;
            options.AllowTlsResume = false;
            options.CertificateChainPolicy = AuthorityTrust.PolicyFor(certificates.Current.Authorities);
            options.CertificateChainPolicy.ApplicationPolicy.Add(new Oid(ClientAuthentication));
            options.RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
            {
                var isTrusted = PeerTrust.ValidateChain(certificate, chain, errors) is null;
                if (isTrusted)
                {
                    connection.Features.Set(new ClientAuthority(certificates.Lifetimes.RemovalOf(chain!)));
                }

                return isTrusted || certificate is null;
            };
        },
        AfterHandshake = (connection, stream) => connection.Features.Set(CommonNameOf(stream.RemoteCertificate as X509Certificate2)),
    };

    // GetNameInfo would fall back on other parts of the certificate, such as the name of the organization.
    private static ClientName? CommonNameOf(X509Certificate2? certificate) => certificate?.SubjectName.EnumerateRelativeDistinguishedNames()
        .Where(part => !part.HasMultipleElements && part.GetSingleElementType().Value == CommonName)
        .Select(part => part.GetSingleElementValue())
        .ToArray() is [{ } name] ? new ClientName(name) : null;
}
