using System.Text;
using Keva.Node.Configuration;
using Keva.Node.Gossip;
using Keva.Node.Hosting.Settings;

namespace Keva.Tests.Node.Configuration;

/// <summary>Settings files in the forms in which editors, spreadsheets and shells save them, and people write them.</summary>
public sealed class SettingsFileFormatTests : IDisposable
{
    private const string Toml = """
        # The café's nodes
        [[node]]
        identity = 'host1'
        address = 'localhost'
        keva_port = 1
        user_port = 2

        [http]
        max_connections = 77

        """;

    private const string Hocon = """
        # The café's settings
        http {
          # few
          max-connections = 77
        }

        """;

    private static readonly Dictionary<string, Func<string, byte[]>> Readable = new(StringComparer.Ordinal)
    {
        ["a byte order mark"] = text => [.. Encoding.UTF8.Preamble, .. Encoding.UTF8.GetBytes(text)],
        ["line ends of Windows"] = text => Encoding.UTF8.GetBytes(text.ReplaceLineEndings("\r\n")),
        ["no end of the last line"] = text => Encoding.UTF8.GetBytes(text.TrimEnd()),
        ["UTF-16 as PowerShell writes it"] = text =>
            [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(text.ReplaceLineEndings("\r\n"))],
        ["UTF-16 the other way round"] = text => [.. Encoding.BigEndianUnicode.Preamble, .. Encoding.BigEndianUnicode.GetBytes(text)],
    };

    private static readonly Dictionary<string, Func<string, byte[]>> Unreadable = new(StringComparer.Ordinal)
    {
        ["a carriage return must be followed by a line feed; save the file with the line ends of Unix or Windows"] =
            text => Encoding.UTF8.GetBytes(text.ReplaceLineEndings("\r")),
        ["byte 0xE9 is not UTF-8 here; save the file as UTF-8"] = Encoding.Latin1.GetBytes,
        ["the file looks like UTF-16 without a byte order mark; save it as UTF-8"] = Encoding.Unicode.GetBytes,
        ["the file is marked as UTF-16, and is cut off or damaged; save it anew, as UTF-8"] =
            text => [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(text)[..^1]],
    };

    private readonly TemporaryDirectory directory = new();

    public static TheoryData<string> Forms => [.. Readable.Keys];

    public static TheoryData<string> Refusals => [.. Unreadable.Keys];

    public void Dispose() => directory.Dispose();

    [Theory]
    [MemberData(nameof(Forms))]
    public void A_settings_file_loads_in_every_supported_encoding(string form)
    {
        foreach (var options in Files(Readable[form]))
        {
            var result = SettingsLoader.Load(options);
            Assert.Empty(result.Problems);
            Assert.Equal(77, result.Settings!.Http.MaxConnections);
        }
    }

    [Theory]
    [MemberData(nameof(Forms))]
    public void A_keyring_loads_in_every_supported_encoding(string form)
    {
        const string Key = "AAECAwQFBgcICQoLDA0ODw==";
        directory.Write("keyring.json", Readable[form]($"[\n  \"{Key}\"\n]\n"));
        Assert.Equal([Key], KeyringFile.Open(directory.Path, key: default).Initial.Keys.Select(Convert.ToBase64String));
    }

    [Theory]
    [MemberData(nameof(Refusals))]
    public void An_ambiguously_encoded_file_is_refused_with_advice(string refusal)
    {
        foreach (var options in Files(Unreadable[refusal]))
        {
            Assert.Equal(
                $"{options.ConfigFile ?? options.Hocon[0]}:1: {refusal}", Assert.Single(SettingsLoader.Load(options).Problems).ToString());
        }
    }

    [Theory]
    [InlineData("max_queued_bytes = 1,000", "',' does not belong behind a value; a number is written without commas: 0.5 or 1000")]
    [InlineData("request_timeout = 5s", "this is not a valid number; with a unit, or as text, it must stand in quotes")]
    [InlineData("forward_writes = False", "true and false must be written in lower case")]
    [InlineData("Request_Timeout = '5s'", "unknown setting 'http.Request_Timeout'; did you mean 'http.request_timeout'?")]
    public void The_error_for_a_TOML_syntax_mistake_suggests_the_correct_syntax(string line, string expected)
    {
        var file = directory.Write("keva.toml", Toml + line);
        Assert.Equal(
            $"{file}:10: {expected}", Assert.Single(SettingsLoader.Load(new StartOptions { ConfigFile = file }).Problems).ToString());
    }

    [Theory]
    [InlineData(
        "http.max-connections = 1,000",
        "= must follow the key '000', not the end of the file; a number is written without commas: 0.5 or 1000")]
    [InlineData(
        "cluster.name = 'shop'",
        "cluster.name must be 1 to 64 characters out of A-Z a-z 0-9 . _ -, the first a letter or a digit; it is ''shop''; "
        + "write double quotes, or none")]
    public void The_error_for_a_HOCON_syntax_mistake_suggests_the_correct_syntax(string line, string expected)
    {
        var file = directory.Write("my.conf", line);
        Assert.Equal($"{file}:1: {expected}", Assert.Single(SettingsLoader.Load(new StartOptions { Hocon = [file] }).Problems).ToString());
    }

    private StartOptions[] Files(Func<string, byte[]> save) =>
    [
        new() { ConfigFile = directory.Write("keva.toml", save(Toml)) },
        new() { Hocon = [directory.Write("my.conf", save(Hocon))] },
    ];
}
