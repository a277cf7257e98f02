using System.Text;
using Keva.Node.Configuration;
using Keva.Node.Configuration.Providers;
using Keva.Node.Configuration.Toml;
using Keva.Tests.Fuzzing.Engine;
using Keva.Tests.Fuzzing.Grammars;
using Keva.Tests.Node.Configuration.Toml;

namespace Keva.Tests.Fuzzing.Targets;

/// <summary>TOML files: any bytes give values, or a <see cref="ConfigurationSyntaxException"/>.</summary>
internal static class TomlTargets
{
    public static IEnumerable<FuzzTarget> All() =>
    [
        new FuzzTarget("TOML", Read, Corpus)
        {
            Covers = ["TomlDocument.Parse", "TomlConfigurationProvider.Load"],
            Tokens = [.. new[]
            {
                "[", "]", "[[", "]]", "{", "}", "=", ".", ",", "#", "\"", "'", "\"\"\"", "'''",
                "\\", "\\u", "\\U0010FFFF", "\\\n", "\r\n", "\r",
                "\n", "\t", "a", "a.b", "\"\"", "1_0", "0x", "0o7", "0b1", "+", "-",
                "inf", "nan", "true", "1e9", "e", "_", "1979-05-27", "T", "07:32:00", "Z", "+00:00",
                ".5", "[a]\n", "[[a]]\n", "a=", "{a=", "[a.",
            }.Select(Encoding.UTF8.GetBytes)],
            Limits = new FuzzLimits { BytesPerByte = 1024 },
            Tries = 20_000,
        },
    ];

    private static IEnumerable<byte[]> Corpus() => TomlDocumentTests.Valid.Concat(TomlDocumentTests.Invalid)
        .Select(row => Encoding.UTF8.GetBytes(row.Document))
        .Append(File.ReadAllBytes(Repository.PathOf("keva.toml")));

    private static FuzzOutcome Read(byte[] input, FuzzMeter meter)
    {
        TomlTable table;
        try
        {
            using var measured = meter.Measure();
            table = TomlDocument.Parse("x.toml", input);
        }
        catch (ConfigurationSyntaxException refusal)
        {
            FuzzCheck.That(
                refusal.Position.Line >= 1 && refusal.Position.Line <= input.Length + 1, "a refusal names a line of the document");
            CommandJson.CheckReadable(refusal.Message);
            FuzzCheck.That(!refusal.Message.Any(char.IsControl), "a message is one line");
            return FuzzOutcome.Refused(refusal.Problem);
        }

        try
        {
            new TomlConfigurationProvider(new TomlConfigurationSource()).Load(new MemoryStream(input));
        }
        catch (ConfigurationSyntaxException)
        {
            return FuzzOutcome.AcceptedAs("but not as configuration");
        }

        return FuzzOutcome.AcceptedAs(
            string.Concat(table.Members.Select(member => member.Value.KindName).Distinct(StringComparer.Ordinal)));
    }
}
