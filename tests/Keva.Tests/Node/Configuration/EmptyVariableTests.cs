using Keva.Node.Configuration;
using Keva.Node.Hosting.Settings;

namespace Keva.Tests.Node.Configuration;

/// <summary>Environment variables that are set to nothing, as <c>OTLP=</c> is.</summary>
public sealed class EmptyVariableTests : IDisposable
{
    private const string Key = "AAECAwQFBgcICQoLDA0ODw==";

    private static readonly Dictionary<string, string> Empty = new(StringComparer.Ordinal) { ["EMPTY"] = "" };

    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public void Empty_variables_cause_no_error_and_leave_the_defaults_unchanged()
    {
        var settings = SettingsLoader.Load(new StartOptions()).Effective.Values
            .Where(value => !value.Path.StartsWith("node.", StringComparison.Ordinal))
            .ToArray();
        var file = directory.Write("mine.conf", string.Join('\n', settings.Select(value => $"{value.Path} = ${{?EMPTY}}")));
        var variables = settings.ToDictionary(
            value => "KEVA__" + value.Path.Replace(".", "__", StringComparison.Ordinal).Replace('-', '_').ToUpperInvariant(), _ => "");

        foreach (var options in new[]
        {
            new StartOptions { Hocon = [file], Environment = Empty },
            new StartOptions { Environment = variables },
        })
        {
            var result = SettingsLoader.Load(options);

            Assert.Empty(result.Problems);
            Assert.Equal(
                settings.Select(value => (value.Path, value.Value)),
                Values(result).Where(value => !value.Path.StartsWith("node.", StringComparison.Ordinal)));
        }
    }

    [Fact]
    public void An_empty_variable_clears_only_an_optional_setting()
    {
        var file = directory.Write("mine.conf", """
            telemetry.otlp-endpoint = "http://127.0.0.1:4318"
            telemetry.otlp-endpoint = ${?EMPTY}
            http.request-timeout = 7s
            http.request-timeout = ${?EMPTY}
            """);

        var result = SettingsLoader.Load(new StartOptions { Hocon = [file], Environment = Empty });

        Assert.Null(result.Settings!.Telemetry.OtlpEndpoint);
        Assert.Contains(
            result.Effective.Values,
            value => value is { Path: "telemetry.otlp-endpoint", Value: "" } && value.Origin.ToString() == $"{file}:2");
        Assert.Equal(TimeSpan.FromSeconds(7), result.Settings.Http.RequestTimeout);
    }

    [Fact]
    public void An_empty_variable_follows_the_usual_precedence_of_layers()
    {
        var hocon = directory.Write("mine.conf", "gossip.encrypt-key = ${?EMPTY}");
        var toml = directory.Write(
            "keva.toml", $"[[node]]\nidentity='host1'\naddress='localhost'\nkeva_port=1\nuser_port=2\n[security]\ngossip_key='{Key}'\n");
        var options = new StartOptions { Hocon = [hocon], ConfigFile = toml, Environment = Empty };

        Assert.False(SettingsLoader.Load(options).Settings!.Gossip.EncryptKey.IsEmpty);
        options = options with { Environment = new Dictionary<string, string> { ["KEVA__GOSSIP__ENCRYPT_KEY"] = "" } };
        Assert.True(SettingsLoader.Load(options).Settings!.Gossip.EncryptKey.IsEmpty);
        Assert.False(SettingsLoader.Load(options with { Set = [$"gossip.encrypt-key={Key}"] }).Settings!.Gossip.EncryptKey.IsEmpty);
    }

    [Theory]
    [InlineData("http.request-timeout = \"\"", "http.request-timeout must be a time")]
    [InlineData("http.request-timeout = ${EMPTY}", "http.request-timeout must be a time")]
    [InlineData("no.such-setting = ${EMPTY}", "unknown setting 'no.such-setting'")]
    public void An_empty_literal_is_refused_for_a_setting_that_needs_a_value(string line, string expected)
    {
        var result = SettingsLoader.Load(new StartOptions { Hocon = [directory.Write("mine.conf", line)], Environment = Empty });

        Assert.StartsWith(expected, Assert.Single(result.Problems).Message, StringComparison.Ordinal);
    }

    private static IEnumerable<(string Path, string Value)> Values(SettingsLoadResult result) =>
        result.Effective.Values.Select(value => (value.Path, value.Value));
}
