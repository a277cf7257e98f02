using System.Security.Cryptography;
using Keva.Node.Security;

namespace Keva.Tests.Node.Security;

public sealed class DamagedCertificateTests
{
    [Theory]
    [InlineData("host1.pem")]
    [InlineData("ca.pem")]
    public void A_certificate_with_a_damaged_tag_throws_only_TlsFileException(string damaged)
    {
        using var folder = new CertificateFolder();
        folder.Issue("host1");
        var text = File.ReadAllText(Path.Combine(folder.Path, damaged));
        var whole = Convert.FromBase64String(text[PemEncoding.Find(text).Base64Data]);

        // 6 is the tag of an object identifier.
        var errors = whole.Index().Where(one => one.Item == 6).Select(one =>
        {
            byte[] bytes = [.. whole[..one.Index], 22, .. whole[(one.Index + 1)..]];
            File.WriteAllText(Path.Combine(folder.Path, damaged), PemEncoding.WriteString("CERTIFICATE", bytes));
            return Record.Exception(() => NodeCertificate.FromPem(Read("host1.pem"), Read("host1-key.pem"), Read("ca.pem")));
        }).OfType<Exception>().ToArray();

        Assert.NotEmpty(errors);
        Assert.All(errors, error => Assert.IsType<TlsFileException>(error));

        PemFile Read(string name) => PemFile.Read(name, Path.Combine(folder.Path, name));
    }
}
