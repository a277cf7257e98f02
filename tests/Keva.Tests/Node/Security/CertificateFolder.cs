using System.Security.Cryptography;
using Keva.Node.Security;
using Keva.Tests.Node.Configuration;

namespace Keva.Tests.Node.Security;

/// <summary>Certificates as an operator has them on disk, and an authority that makes more.</summary>
internal sealed class CertificateFolder : IDisposable
{
    private static readonly TimeSpan Year = TimeSpan.FromDays(365);

    private readonly TemporaryDirectory directory = new();
    private readonly CertificateAuthority authority;

    /// <param name="issuer">The issuer of the authority; null for a root authority.</param>
    public CertificateFolder(TestAuthority? issuer = null)
    {
        var issued = issuer?.CreateIssuer("Test authority").Export()
            ?? CertificateAuthority.Create("Test authority", TimeProvider.System.GetUtcNow() - Year, 2 * Year);
        Ca = directory.Write("ca.pem", issued.Certificate);
        authority = CertificateAuthority.Open(PemFile.Read("ca", Ca), PemFile.Read("key", directory.Write("ca-key.pem", issued.Key)));
    }

    public string Path => directory.Path;

    public string Ca { get; }

    public string GossipKey { get; } = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));

    /// <summary>A line of each private key, and the gossip key.</summary>
    public IEnumerable<string> Secrets() =>
        [GossipKey, .. Directory.GetFiles(Path, "*-key.pem").Select(file => File.ReadLines(file).ElementAt(1))];

    /// <summary>Settings of a node that uses the certificate of this name.</summary>
    public string[] SettingsOf(string name, string transition = "none") =>
    [
        $"security.certificate={Path}/{name}.pem", $"security.key={Path}/{name}-key.pem", $"security.ca={Ca}",
        $"security.transition={transition}", $"gossip.encrypt-key={GossipKey}",
    ];

    /// <summary>Writes a certificate for localhost and a node.</summary>
    /// <param name="file">What the files are called; the node's name if null.</param>
    /// <param name="age">How long ago it was made.</param>
    /// <param name="validity">How long the certificate is valid after it was made.</param>
    public void Issue(string node, string? file = null, TimeSpan age = default, TimeSpan? validity = null)
    {
        var issued = authority.Issue(
            [node, "localhost", "127.0.0.1"], TimeProvider.System.GetUtcNow() - age, validity ?? TimeSpan.FromDays(90));
        directory.Write($"{file ?? node}-key.pem", issued.Key);
        directory.Write($"{file ?? node}.pem", issued.Certificate);
    }

    public void Dispose()
    {
        authority.Dispose();
        directory.Dispose();
    }
}
