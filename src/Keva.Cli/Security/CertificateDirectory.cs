using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Keva.Cli.Files;
using Keva.Journal.Storage;
using Keva.Node.Security;

namespace Keva.Cli.Security;

/// <summary>A certificate that was issued for a node.</summary>
/// <param name="Node">The node's identity.</param>
/// <param name="File">The path of the certificate.</param>
/// <param name="Names">The names and addresses for which the certificate is valid.</param>
/// <param name="Expiry">When the certificate expires.</param>
internal sealed record NewCertificate(string Node, string File, IReadOnlyList<string> Names, DateTimeOffset Expiry);

/// <summary>
/// A directory that contains the certificate authority of a cluster, the certificates that the authority has issued, and the gossip
/// encryption key. Renewing a node's certificate leaves the authority, the gossip key and the other nodes' certificates unchanged. Files
/// with secrets are created so that only their owner can read them.
/// </summary>
internal sealed class CertificateDirectory(string path, TimeProvider clock)
{
    /// <summary>The base name of the certificate authority's files. No node can get a certificate under this name.</summary>
    public const string AuthorityName = "ca";
    public const string GossipKeyName = "gossip";

    private const int GossipKeyBytes = 32;
    private static readonly TimeSpan AuthorityValidity = TimeSpan.FromDays(3650);
    private static readonly string[] LoopbackNames = ["localhost", "127.0.0.1", "::1"];

    public string AuthorityFile => Path.Combine(path, AuthorityName + ".pem");

    /// <summary>The file with the security settings that the user copies into keva.toml.</summary>
    public string SettingsFile => Path.Combine(path, "security.toml");

    public string AuthorityKeyFile => Path.Combine(path, AuthorityName + ".key");

    private string GossipKeyFile => Path.Combine(path, GossipKeyName + ".key");

    /// <summary>The nodes that have a certificate.</summary>
    public IReadOnlyList<string> Nodes => Directory.Exists(path)
        ? [.. Directory.GetFiles(path, "*.pem")
            .Select(file => Path.GetFileNameWithoutExtension(file))
            .Where(name => name != AuthorityName)
            .Order(StringComparer.Ordinal)]
        : [];

    /// <summary>Creates the missing files, and a new certificate for each of these nodes.</summary>
    /// <param name="nodes">
    /// The names of the nodes, each with the addresses at which clients reach that node. If a node is listed without addresses, its new
    /// certificate has the same addresses as the node's previous certificate.
    /// </param>
    /// <param name="validity">How long the certificates are valid.</param>
    /// <param name="settingsFolder">The directory of the keva.toml that will contain the paths of the certificates.</param>
    /// <exception cref="IOException">A file is missing or cannot be used or written.</exception>
    public IReadOnlyList<NewCertificate> Issue(
        IReadOnlyList<(string Identity, IReadOnlyList<string> Addresses)> nodes, TimeSpan validity, string settingsFolder)
    {
        DirectorySync.Create(path);
        using var authority = OpenAuthority();
        var made = nodes.Select(node => Issue(authority, node.Identity, node.Addresses, validity)).ToList();
        WriteSettings(settingsFolder);
        return made;
    }

    /// <summary>Issues a node's certificate, and leaves it to the caller to store it. Creates the authority if there is none.</summary>
    public IssuedCertificate IssueUnsaved(string identity, IReadOnlyList<string> addresses, TimeSpan validity)
    {
        using var authority = OpenAuthority();
        return authority.Issue([identity, .. addresses, .. LoopbackNames], clock.GetUtcNow(), validity);
    }

    public static string CreateGossipKey() => Convert.ToBase64String(RandomNumberGenerator.GetBytes(GossipKeyBytes));

    public static IssuedCertificate CreateAuthority(DateTimeOffset now) => CertificateAuthority.Create(
        string.Create(CultureInfo.InvariantCulture, $"Keva authority of {now:yyyy-MM-dd HH:mm:ss}"), now, AuthorityValidity);

    public string GetOrCreateGossipKey()
    {
        if (!File.Exists(GossipKeyFile))
        {
            WriteSecret(GossipKeyFile, CreateGossipKey() + "\n");
        }

        return File.ReadAllText(GossipKeyFile).Trim();
    }

    private CertificateAuthority OpenAuthority()
    {
        var hasCertificate = File.Exists(AuthorityFile);
        var hasKey = File.Exists(AuthorityKeyFile);
        if (hasCertificate != hasKey)
        {
            throw new IOException(
                $"{(hasKey ? AuthorityFile : AuthorityKeyFile)} is missing: "
                + "restore it, or begin with an empty directory and give every node its new files");
        }

        if (!hasKey)
        {
            var issued = CreateAuthority(clock.GetUtcNow());
            WritePair(AuthorityKeyFile, issued.Key, AuthorityFile, issued.Certificate);
        }

        var authority = CertificateAuthority.Open(PemFile.Read("the authority", AuthorityFile), PemFile.Read("its key", AuthorityKeyFile));
        return authority.NotAfter > clock.GetUtcNow()
            ? authority
            : throw new IOException($"the authority in {AuthorityFile} has expired; begin with an empty directory");
    }

    private NewCertificate Issue(CertificateAuthority authority, string identity, IReadOnlyList<string> addresses, TimeSpan validity)
    {
        var file = Path.Combine(path, identity + ".pem");
        IEnumerable<string> names = [identity, .. addresses.Count > 0 ? addresses : FormerNames(file), .. LoopbackNames];
        var issued = authority.Issue([.. names.Distinct(StringComparer.OrdinalIgnoreCase)], clock.GetUtcNow(), validity);
        WritePair(Path.Combine(path, identity + ".key"), issued.Key, file, issued.Certificate);
        using var certificate = X509Certificate2.CreateFromPem(issued.Certificate);
        return new NewCertificate(
            identity, file, PeerTrust.NamesOf(certificate), new DateTimeOffset(certificate.NotAfter.ToUniversalTime(), TimeSpan.Zero));
    }

    private static IReadOnlyList<string> FormerNames(string file) =>
        File.Exists(file) ? PeerTrust.NamesOf(PemFile.Read("the last certificate", file).LoadCertificates()[0]) : [];

    private void WriteSettings(string settingsFolder)
    {
        var folder = Path.IsPathRooted(path) ? path : Path.GetRelativePath(settingsFolder, path);
        var settings = $"""

            [security]
            certificate = {Quoted(Path.Combine(folder, "{identity}.pem"))}
            key = {Quoted(Path.Combine(folder, "{identity}.key"))}
            ca = {Quoted(Path.Combine(folder, AuthorityName + ".pem"))}
            gossip_key = {Quoted(GetOrCreateGossipKey())}

            """;
        WriteSecret(SettingsFile, settings);
    }

    // JSON's escape sequences are also valid in TOML.
    private static string Quoted(string text) => text.Any(c => c is '\'' || char.IsControl(c))
        ? $"\"{JsonEncodedText.Encode(text, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\""
        : $"'{text}'";

    /// <summary>Replaces a key and its certificate. If the disk fails, the two files still belong together.</summary>
    private static void WritePair(string keyFile, string key, string certificateFile, string certificate)
    {
        var formerKey = File.Exists(keyFile) ? File.ReadAllText(keyFile) : null;
        using var newKey = AtomicOutputFile.Create(keyFile);
        using var newCertificate = AtomicOutputFile.Create(certificateFile, isSecret: false);
        newKey.Content.Write(Encoding.UTF8.GetBytes(key));
        newCertificate.Content.Write(Encoding.UTF8.GetBytes(certificate));
        newKey.FlushContent();
        newCertificate.FlushContent();
        newKey.MoveIntoPlace();
        try
        {
            newCertificate.MoveIntoPlace();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            RestoreKey(keyFile, formerKey);
            throw;
        }

        newKey.FlushDirectory();
        newCertificate.FlushDirectory();
    }

    private static void RestoreKey(string file, string? formerKey)
    {
        if (formerKey is null)
        {
            File.Delete(file);
            return;
        }

        try
        {
            WriteSecret(file, formerKey);
        }
        catch (IOException exception)
        {
            throw new IOException($"{file} may no longer match its certificate, so run the command again: {exception.Message}", exception);
        }
    }

    /// <summary>Replaces a file atomically. The file is readable only by its owner from the moment it is created.</summary>
    private static void WriteSecret(string file, string text)
    {
        using var written = AtomicOutputFile.Create(file);
        written.Content.Write(Encoding.UTF8.GetBytes(text));
        written.Complete();
    }
}
