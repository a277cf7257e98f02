using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Keva.Node.Security;

/// <summary>
/// Holds a node's certificate, its private key and its intermediate certificates. Also holds the authorities against which the node
/// verifies the certificates of other nodes.
/// </summary>
internal sealed class NodeCertificate
{
    private const int MaxAuthorities = 100;

    private NodeCertificate(X509Certificate2 certificate, X509Certificate2Collection between, X509Certificate2Collection authorities)
    {
        Certificate = certificate;
        Authorities = authorities;
        Context = SslStreamCertificateContext.Create(certificate, between, offline: true);
    }

    public X509Certificate2 Certificate { get; }

    /// <summary>The authorities whose certificates prove that a node belongs to this cluster.</summary>
    public X509Certificate2Collection Authorities { get; }

    /// <summary>The certificates that the node sends in a TLS handshake.</summary>
    public SslStreamCertificateContext Context { get; }

    /// <summary>
    /// The earliest expiry among the certificates of the chain (UTC). The chain includes the node's own certificate and the authority's.
    /// </summary>
    public DateTime NotAfter { get; private init; }

    /// <summary>When all certificates of the chain have become valid (UTC).</summary>
    public DateTime NotBefore { get; private init; }

    /// <summary>Returns null if the chain is valid at this time, and the reason otherwise.</summary>
    public string? ValidateTime(DateTimeOffset now) => now.UtcDateTime >= NotBefore && now.UtcDateTime <= NotAfter
        ? null
        : $"it is valid from {CertificateText.TimeOf(NotBefore)} to {CertificateText.TimeOf(NotAfter)}, "
            + "and not now: other nodes and users refuse it";

    /// <exception cref="TlsFileException">One of the files cannot be used, or they do not belong together.</exception>
    public static NodeCertificate FromPem(PemFile certificate, PemFile key, PemFile ca)
    {
        try
        {
            return Load(certificate, key, ca);
        }
        catch (CryptographicException exception)
        {
            // .NET decodes a certificate's extensions only when it uses them.
            throw certificate.Problem($"it is damaged, or its authority in {ca.Path} is: {exception.Message}");
        }
    }

    private static NodeCertificate Load(PemFile certificate, PemFile key, PemFile ca)
    {
        var trusted = LoadAuthorities(ca);
        var all = certificate.LoadCertificates();
        var own = WithKey(certificate, all, key);
        var between = new X509Certificate2Collection(
            all.Where(other => !other.RawDataMemory.Span.SequenceEqual(own.RawDataMemory.Span)).ToArray());
        using var chain = new X509Chain { ChainPolicy = PolicyFor(trusted) };
        chain.ChainPolicy.ExtraStore.AddRange(between);

        // Accept an expired certificate here, so that the node can start and report the expiry. Other nodes still refuse the certificate.
        chain.ChainPolicy.VerificationFlags = X509VerificationFlags.IgnoreNotTimeValid;
        chain.Build(own);
        var path = AuthorityTrust.PathOf(chain);
        if (path.Count == 0)
        {
            throw certificate.Problem($"other nodes would refuse it: {PeerTrust.Describe(chain, $"in {ca.Path}")}");
        }

        var read = new NodeCertificate(own, between, trusted)
        {
            NotBefore = path.Max(element => element.Certificate.NotBefore.ToUniversalTime()),
            NotAfter = path.Min(element => element.Certificate.NotAfter.ToUniversalTime()),
        };
        return TlsSelfTest.Validate(read.Context) is { } problem
            ? throw certificate.Problem($"TLS is not possible with it: {problem}")
            : read;
    }

    /// <summary>
    /// The policy for checking the certificates of other nodes. Each call returns a new policy, because .NET modifies a policy by adding
    /// certificates to it.
    /// </summary>
    public X509ChainPolicy Policy() => PolicyFor(Authorities);

    internal static X509ChainPolicy PolicyFor(X509Certificate2Collection authorities)
    {
        // Require only that the certificate is valid for server authentication, even if the other node connects as a client. Every node has
        // such a certificate, because every node is also a server. Requiring client authentication as well would rule out public
        // authorities, which no longer issue certificates for that purpose.
        var policy = AuthorityTrust.PolicyFor(authorities);
        policy.ApplicationPolicy.Add(new Oid("1.3.6.1.5.5.7.3.1"));
        return policy;
    }

    private static X509Certificate2Collection LoadAuthorities(PemFile ca)
    {
        var all = ca.LoadCertificates();
        return all.Count <= MaxAuthorities ? all : throw ca.Problem(
            $"it has {all.Count} authorities, like the list of an operating system. With a certificate from any of them, "
            + "a stranger could act as a node. Name a file that has only the authority of this cluster");
    }

    // The node's own certificate should be the first in the file, but some users concatenate the certificates in another order. So try the
    // key with each certificate.
    private static X509Certificate2 WithKey(PemFile file, X509Certificate2Collection certificates, PemFile key)
    {
        var text = key.PrivateKey();
        foreach (var certificate in certificates)
        {
            try
            {
                var own = X509Certificate2.CreateFromPem(certificate.ExportCertificatePem(), text);
                return OperatingSystem.IsWindows() ? WithStoredKey(own) : own;
            }
            catch (Exception exception) when (exception is CryptographicException or ArgumentException)
            {
                // The key belongs to another certificate, or it is not a key.
            }
        }

        throw key.Problem($"the key does not belong to the certificate in {file.Path}");
    }

    // On Windows, TLS can use only keys that are in the operating system's key store.
    private static X509Certificate2 WithStoredKey(X509Certificate2 certificate) =>
        X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pfx), password: null);
}
