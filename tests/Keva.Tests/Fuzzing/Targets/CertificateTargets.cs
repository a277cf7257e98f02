using System.Text;
using Keva.Node.Security;
using Keva.Tests.Fuzzing.Engine;
using Keva.Tests.Node.Configuration;
using Keva.Tests.Node.Security;

namespace Keva.Tests.Fuzzing.Targets;

/// <summary>Files for TLS: a certificate, its key and its authority in one input.</summary>
internal static class CertificateTargets
{
    public static IEnumerable<FuzzTarget> All() =>
    [
        new FuzzTarget("PEM", Read, Corpus)
        {
            Covers = ["PemFile.Read", "PemText.ReadBlocks", "PemText.ReadCertificates"],
            Tokens = [.. new[]
            {
                "-----BEGIN CERTIFICATE-----\n", "-----END CERTIFICATE-----\n", "-----BEGIN PRIVATE KEY-----\n",
                "-----END PRIVATE KEY-----\n", "-----BEGIN ENCRYPTED PRIVATE KEY-----\n",
                "-----", "BEGIN ", "END ", "\r\n", "\n", "=", "MII", "\0",
            }.Select(Encoding.UTF8.GetBytes)],

            // Keys are loaded and chains built.
            Limits = new FuzzLimits { FixedBytes = 8 << 20, BytesPerByte = 512, FixedTime = TimeSpan.FromSeconds(1) },
            Tries = 150,
        },
    ];

    private static IEnumerable<byte[]> Corpus()
    {
        using var folder = new CertificateFolder();
        folder.Issue("host1");
        var all = string.Concat(
            new[] { "host1.pem", "host1-key.pem", "ca.pem" }.Select(name => File.ReadAllText(Path.Combine(folder.Path, name))));
        return
        [
            Encoding.UTF8.GetBytes(all),
            [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(all)],
            Encoding.UTF8.GetBytes(all.ReplaceLineEndings("\r\n")),

            // The first and the last line share up to five dashes.
            .. Enumerable.Range(5, 6).Select(dashes =>
                Encoding.UTF8.GetBytes($"-----BEGIN CERTIFICATE{new string('-', dashes)}END CERTIFICATE-----")),
        ];
    }

    private static FuzzOutcome Read(byte[] input, FuzzMeter meter)
    {
        using var directory = new TemporaryDirectory();
        var path = directory.Write("all.pem", input);
        try
        {
            NodeCertificate read;
            using (meter.Measure())
            {
                var file = PemFile.Read("all", path);
                read = NodeCertificate.FromPem(file, file, file);
            }

            FuzzCheck.That(read.Certificate.HasPrivateKey, "a certificate has its key");
            return FuzzOutcome.AcceptedAs(read.Certificate.Subject);
        }
        catch (TlsFileException refusal)
        {
            // The message must not quote any line of the input: the line may be part of the private key.
            var lines = Encoding.UTF8.GetString(input)
                .Split('\n', StringSplitOptions.TrimEntries)
                .Where(line => line.Length > 30 && !line.StartsWith('-'));
            FuzzCheck.That(
                !lines.Any(line => refusal.Message.Contains(line, StringComparison.Ordinal)), "a refusal quotes nothing of the file");
            return FuzzOutcome.Refused(refusal.Message.Replace(path, "", StringComparison.Ordinal));
        }
    }
}
