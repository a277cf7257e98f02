using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Keva.Node.Configuration.Layers;

namespace Keva.Node.Security;

/// <summary>The content of a file that should be in PEM (RFC 7468). It may contain a secret, so no error message quotes it.</summary>
/// <param name="Setting">The setting that names the file.</param>
/// <param name="Path">The path of the file.</param>
/// <param name="Bytes">The bytes of the file.</param>
internal sealed record PemFile(string Setting, string Path, byte[] Bytes)
{
    /// <exception cref="IOException">The file cannot be read. The message names the setting and the file.</exception>
    public static PemFile Read(string setting, string path)
    {
        try
        {
            return new PemFile(setting, path, ConfigurationFile.Read(path));
        }
        catch (IOException exception)
        {
            throw new IOException($"{setting}: {path} cannot be read: {exception.Message}", exception);
        }
    }

    /// <summary>Reads the certificates in the file. Ignores private keys.</summary>
    /// <exception cref="TlsFileException">The file contains no certificate, or one that cannot be used.</exception>
    public X509Certificate2Collection LoadCertificates() => Read(PemText.ReadCertificates);

    /// <summary>Reads the private key in the file.</summary>
    /// <exception cref="TlsFileException">The file does not contain exactly one private key, or nodes cannot use the key.</exception>
    public string PrivateKey()
    {
        var keys = Read(PemText.ReadBlocks).Where(block => block.Label.EndsWith("PRIVATE KEY", StringComparison.Ordinal)).ToList();
        if (keys.Count != 1)
        {
            throw Problem(keys.Count > 0
                ? "it has several private keys"
                : PemText.DescribeBinary(Bytes) ?? "it has no private key in PEM, which begins with -----BEGIN PRIVATE KEY-----");
        }

        // In OpenSSL's older format, a header inside the PEM block says that the key is encrypted. The block's label does not say so.
        var (label, text) = keys[0];
        if (label.StartsWith("ENCRYPTED", StringComparison.Ordinal) || text.Contains("ENCRYPTED", StringComparison.Ordinal))
        {
            throw Problem("the key is locked with a password; openssl pkey -in FILE -out NEW writes it without");
        }

        return IsUsable(text) ? text : throw Problem(FindUnsupportedAlgorithm(text) is { } kind
            ? $"the key is of the kind {kind}, and .NET uses only RSA and ECDSA for TLS; openssl genpkey -algorithm EC -pkeyopt "
                + "ec_paramgen_curve:P-256 -out NEW makes another key, which needs a certificate of its own"
            : $"the {label} in it is damaged, or of a kind that .NET does not know");
    }

    public TlsFileException Problem(string problem, Exception? cause = null) => new($"{Setting}: {Path}: {problem}", cause);

    private T Read<T>(Func<byte[], T> read)
    {
        try
        {
            return read(Bytes);
        }
        catch (FormatException exception)
        {
            throw Problem(exception.Message, exception);
        }
    }

    private static bool IsUsable(string key)
    {
        using var rsa = RSA.Create();
        using var ecdsa = ECDsa.Create();
        return CanImport(rsa, key) || CanImport(ecdsa, key);
    }

    private static bool CanImport(AsymmetricAlgorithm algorithm, string key)
    {
        try
        {
            algorithm.ImportFromPem(key);
            return true;
        }
        catch (Exception exception) when (exception is CryptographicException or ArgumentException or PlatformNotSupportedException)
        {
            // .NET reports an unknown elliptic curve as a lack of the platform.
            return false;
        }
    }

    /// <summary>
    /// Returns the algorithm of a PKCS#8 key if that algorithm is neither RSA nor ECDSA. Otherwise, or if the key cannot be read, returns
    /// null. In PKCS#8, the algorithm's identifier comes right after the version number.
    /// </summary>
    private static string? FindUnsupportedAlgorithm(string key)
    {
        try
        {
            var content = new AsnReader(Convert.FromBase64String(key[PemEncoding.Find(key).Base64Data]), AsnEncodingRules.BER)
                .ReadSequence();
            content.ReadInteger();
            var algorithm = new Oid(content.ReadSequence().ReadObjectIdentifier());
            return algorithm.Value is "1.2.840.113549.1.1.1" or "1.2.840.10045.2.1" ? null : algorithm.FriendlyName ?? algorithm.Value;
        }
        catch (Exception exception) when (exception is AsnContentException or ArgumentException or FormatException)
        {
            return null;
        }
    }
}

/// <summary>A file for TLS cannot be used. The message names the file and says why.</summary>
internal sealed class TlsFileException(string message, Exception? cause = null) : IOException(message, cause);
