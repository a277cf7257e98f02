using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Keva;

/// <summary>
/// Reads certificates in PEM format (RFC 7468), whichever text encoding an editor or another program has used for the file. If a file has
/// no certificate, the error says what the file contains instead. Nodes and clients share this code, so that both accept the same files.
/// </summary>
internal static class PemText
{
    private const string BeginMarker = "-----BEGIN ";
    private const string Dashes = "-----";

    /// <summary>Returns the certificates in a file. Ignores private keys.</summary>
    /// <exception cref="FormatException">
    /// The file contains no certificate, or one that cannot be used. The message gives the reason, and is worded so that the caller can put
    /// the file name in front of it.
    /// </exception>
    public static X509Certificate2Collection ReadCertificates(byte[] content)
    {
        var certificates = new X509Certificate2Collection();
        foreach (var (label, text) in ReadBlocks(content))
        {
            switch (label)
            {
                case "CERTIFICATE" or "X509 CERTIFICATE" or "X.509 CERTIFICATE":
                    certificates.Add(ReadCertificate(text, certificates.Count + 1));
                    break;

                // A TRUSTED CERTIFICATE block can also list purposes for which the certificate must not be trusted. Refuse the format,
                // because reading only the certificate would drop these restrictions.
                case "TRUSTED CERTIFICATE":
                    throw new FormatException(
                        "it has a TRUSTED CERTIFICATE, a form that only OpenSSL reads; "
                        + "openssl x509 -in FILE -out NEW writes a CERTIFICATE");
            }
        }

        return certificates.Count > 0 ? certificates : throw new FormatException(DescribeNoCertificate(content));
    }

    /// <summary>Returns all PEM blocks, each with its label. Text between the blocks is ignored.</summary>
    /// <exception cref="FormatException">A block has no end.</exception>
    public static List<(string Label, string Text)> ReadBlocks(byte[] content)
    {
        var blocks = new List<(string, string)>();
        var text = Decode(content);
        for (int from = 0, begin; (begin = text.IndexOf(BeginMarker, from, StringComparison.Ordinal)) >= 0;)
        {
            var next = text.IndexOf(BeginMarker, begin + BeginMarker.Length, StringComparison.Ordinal);
            var rest = text.AsSpan(begin, (next < 0 ? text.Length : next) - begin);
            var label = rest[BeginMarker.Length..];
            label = label[..Math.Max(0, label.IndexOf(Dashes, StringComparison.Ordinal))];
            var last = $"-----END {label}-----";

            // The last line must not share its dashes with the first.
            var body = Math.Min(rest.Length, BeginMarker.Length + label.Length + Dashes.Length);
            var end = rest[body..].IndexOf(last, StringComparison.Ordinal) is var length and >= 0 ? body + length : -1;
            if (end >= 0)
            {
                blocks.Add((label.ToString(), rest[..(end + last.Length)].ToString()));
            }
            else if (IsLineStart(text.AsSpan(from, begin - from)))
            {
                throw new FormatException($"block {blocks.Count + 1} in it has no end; perhaps the file was cut off");
            }

            from = begin + (end < 0 ? BeginMarker.Length : end + last.Length);
        }

        return blocks;
    }

    /// <summary>
    /// Describes the content of a binary file, and names the command that converts the file to PEM. Returns null for other files.
    /// </summary>
    public static string? DescribeBinary(byte[] content) => content is not [0x30, ..] ? null : TypeOf(content) switch
    {
        X509ContentType.Cert => "it has a certificate in DER, not in PEM; openssl x509 -inform der -in FILE -out NEW writes it in PEM",
        X509ContentType.Pkcs12 =>
            "it is a PKCS#12 file, not PEM; openssl pkcs12 -in FILE -nodes -out NEW writes its certificates and its key in PEM",
        X509ContentType.Pkcs7 =>
            "it is a PKCS#7 file, not PEM; openssl pkcs7 -inform der -in FILE -print_certs -out NEW writes its certificates in PEM",
        _ => "it is in DER, not in PEM; if it is a key, openssl pkey -inform der -in FILE -out NEW writes it in PEM",
    };

    private static string DescribeNoCertificate(byte[] content)
    {
        var labels = ReadBlocks(content).ConvertAll(block => block.Label);
        if (labels.Contains("PKCS7"))
        {
            return "it has its certificates in a PKCS#7 block; openssl pkcs7 -in FILE -print_certs -out NEW writes each as a CERTIFICATE";
        }

        return labels.Exists(label => label.EndsWith("CERTIFICATE REQUEST", StringComparison.Ordinal))
            ? "it has a request for a certificate; the authority answers it with the certificate"
            : DescribeBinary(content) ?? "it has no certificate in PEM, which begins with -----BEGIN CERTIFICATE-----";
    }

    private static X509Certificate2 ReadCertificate(string text, int number)
    {
        try
        {
            var body = text[(text.IndexOf(Dashes, BeginMarker.Length, StringComparison.Ordinal) + Dashes.Length)..text.LastIndexOf(
                "-----END ", StringComparison.Ordinal)];
            var certificate = X509CertificateLoader.LoadCertificate(Convert.FromBase64String(body));

            // .NET parses these fields only when somebody reads them. Damage must show here, where the error can name the file.
            _ = (certificate.NotBefore, certificate.NotAfter, certificate.Subject, certificate.Issuer, certificate.Extensions.Count);
            return certificate;
        }
        catch (Exception exception) when (exception is FormatException or CryptographicException)
        {
            throw new FormatException($"certificate {number} in it is damaged", exception);
        }
    }

    private static X509ContentType TypeOf(byte[] content)
    {
        try
        {
            return X509Certificate2.GetCertContentType(content);
        }
        catch (CryptographicException)
        {
            return X509ContentType.Unknown;
        }
    }

    /// <summary>
    /// Whether a block may begin after this text. A block must begin at the start of a line. Otherwise, a BEGIN marker inside a comment
    /// would be mistaken for a block.
    /// </summary>
    private static bool IsLineStart(ReadOnlySpan<char> before) => before[(before.LastIndexOfAny('\r', '\n') + 1)..].IsWhiteSpace();

    // Some editors add a byte order mark to UTF-8, and some Windows editors save files as UTF-16.
    private static string Decode(byte[] content)
    {
        using var reader = new StreamReader(new MemoryStream(content), Encoding.UTF8, detectEncodingFromByteOrderMarks: true);
        return reader.ReadToEnd();
    }
}
