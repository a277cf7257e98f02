using Keva.Node.Configuration;
using Keva.Node.Hosting.Embedding;
using Keva.Node.Hosting.Settings;
using Microsoft.Extensions.Configuration;

namespace Keva.Tests.Node.Hosting;

/// <summary>What an embedded node does with the variables of its process and with the configuration of its application.</summary>
public sealed class EmbeddedSettingsTests
{
    [Theory]
    [InlineData("KEVA__SECURITY__TOKENS")]
    [InlineData("Keva__Security__Tokens")]
    public void An_environment_variable_applies_unless_the_options_supply_their_own_environment(string name)
    {
        var own = new StartOptions { Environment = new Dictionary<string, string>() };

        Assert.Equal("on", TokensOf(Load(new StartOptions(), name)));
        Assert.Equal("off", TokensOf(Load(own, name)));
    }

    [Theory]
    [InlineData("KEVA__SECURITY__TOKEN")]
    [InlineData("KEVA__SECURTY__TOKENS")]
    public void A_misspelt_variable_is_refused(string name) =>
        Assert.Contains(name, Assert.Single(Load(new StartOptions(), name).Problems).ToString(), StringComparison.Ordinal);

    [Theory]
    [InlineData("Keva__Token")]
    [InlineData("KEVA__PREFIX")]
    [InlineData("Keva__Addresses__0")]
    [InlineData("Keva__orders__Timeout")]
    public void A_node_ignores_the_environment_variables_of_clients(string name) => Assert.Empty(Load(new StartOptions(), name).Problems);

    [Fact]
    public void A_Keva_setting_in_the_host_configuration_is_reported_if_the_node_ignores_it()
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["Keva:Security:Tokens"] = "on",
            ["Keva:Raft:ElectionTimeout"] = "1s",
            ["Keva:Token"] = "of the client",
        }).Build();

        var ignored = EmbeddedSettings.FindIgnored(configuration, new StartOptions { Set = ["raft.election-timeout=1s"] });

        Assert.Equal(("Keva:Security:Tokens", "security.tokens"), Assert.Single(ignored));
    }

    private static SettingsLoadResult Load(StartOptions options, string variable) =>
        SettingsLoader.Load(EmbeddedSettings.WithVariables(options, new Dictionary<string, string> { [variable] = "on" }));

    private static string TokensOf(SettingsLoadResult result) =>
        result.Effective.Values.Single(value => value.Path == "security.tokens").Value;
}
