using System.Text;
using Keva.Node.Security;

namespace Keva.Tests.Node.Security;

/// <summary>Certificates and keys in the forms in which people, editors and other programs save them.</summary>
public sealed class CertificateFormatTests : IDisposable
{
    private static readonly Dictionary<string, Func<string, byte[]>> Forms = new(StringComparer.Ordinal)
    {
        ["as it was made"] = Encoding.UTF8.GetBytes,
        ["a byte order mark"] = text => [.. Encoding.UTF8.Preamble, .. Encoding.UTF8.GetBytes(text)],
        ["line ends of Windows"] = text => Encoding.UTF8.GetBytes(text.ReplaceLineEndings("\r\n")),
        ["line ends of old programs"] = text => Encoding.UTF8.GetBytes(text.ReplaceLineEndings("\r")),
        ["no end of the last line"] = text => Encoding.UTF8.GetBytes(text.TrimEnd()),
        ["UTF-16 as PowerShell writes it"] = text =>
            [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(text.ReplaceLineEndings("\r\n"))],
        ["UTF-16 the other way round"] = text => [.. Encoding.BigEndianUnicode.Preamble, .. Encoding.BigEndianUnicode.GetBytes(text)],
        ["text around it, as OpenSSL writes"] = text =>
            Encoding.UTF8.GetBytes($"Bag Attributes\n    friendlyName: host1\nsubject=CN=host1\n{text}\n\nthat was all\n"),
        ["spaces behind lines"] = text => Encoding.UTF8.GetBytes(text.Replace("\n", "  \n", StringComparison.Ordinal)),
    };

    private readonly CertificateFolder folder = new();

    public CertificateFormatTests() => folder.Issue("host1");

    public static TheoryData<string> Names => [.. Forms.Keys];

    public void Dispose() => folder.Dispose();

    [Theory]
    [MemberData(nameof(Names))]
    public void PEM_files_load_in_every_supported_text_format(string form)
    {
        var save = Forms[form];

        var read = NodeCertificate.FromPem(
            new PemFile("certificate", "c", save(TextOf("host1.pem"))),
            new PemFile("key", "k", save(TextOf("host1-key.pem"))),
            new PemFile("ca", "a", save(TextOf("ca.pem"))));

        Assert.Equal("CN=host1", read.Certificate.Subject);
        Assert.True(read.Certificate.HasPrivateKey);
    }

    [Fact]
    public void One_PEM_file_may_hold_the_CA_and_the_key_before_the_certificate()
    {
        var all = new PemFile("all", "a", Encoding.UTF8.GetBytes(TextOf("ca.pem") + TextOf("host1-key.pem") + TextOf("host1.pem")));

        Assert.Equal("CN=host1", NodeCertificate.FromPem(all, all, all).Certificate.Subject);
    }

    [Fact]
    public void Concatenated_certificates_load_without_a_newline_between_them()
    {
        var joined = new PemFile("ca", "a", Encoding.UTF8.GetBytes(TextOf("host1.pem").TrimEnd() + TextOf("ca.pem")));

        Assert.Equal(2, joined.LoadCertificates().Count);
        Assert.Equal(
            "CN=host1",
            NodeCertificate.FromPem(Read("certificate", "host1.pem"), Read("key", "host1-key.pem"), joined).Certificate.Subject);
    }

    [Fact]
    public void A_PEM_marker_inside_a_comment_is_ignored()
    {
        var text = $"# Everything from -----BEGIN CERTIFICATE----- to the end:\n{TextOf("host1.pem")}";

        Assert.Single(new PemFile("ca", "a", Encoding.UTF8.GetBytes(text)).LoadCertificates());
    }

    [Fact]
    public void A_certificate_of_another_authority_is_refused_at_once()
    {
        using var others = new CertificateFolder();

        var exception = Assert.Throws<TlsFileException>(() => NodeCertificate.FromPem(
            Read("certificate", "host1.pem"), Read("key", "host1-key.pem"), new PemFile("ca", "others.pem", File.ReadAllBytes(others.Ca))));

        Assert.Equal(
            "certificate: host1.pem: other nodes would refuse it: it was issued by CN=Test authority, which is not in others.pem",
            exception.Message);
    }

    private PemFile Read(string setting, string name) => new(setting, name, File.ReadAllBytes(Path.Combine(folder.Path, name)));

    private string TextOf(string name) => File.ReadAllText(Path.Combine(folder.Path, name));
}
