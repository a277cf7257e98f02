using System.Text.Json.Nodes;
using Keva.Journal.Directories;
using Keva.Node.Configuration;
using Keva.Node.Hosting;
using Keva.Node.Hosting.Settings;
using Keva.Node.Security.Tls;
using Keva.Raft;
using Keva.Tests.Node.Configuration;

namespace Keva.Tests.Node.Hosting;

public sealed class AllowCheckTests : IDisposable
{
    private const string Local = "127.0.0.1";
    private const string Open = "192.0.2.1";

    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData(Local, Local, "", false)]
    [InlineData(Open, Local, "", true)]
    [InlineData(Local, Open, "", true)]
    [InlineData(Local, Local, "http.listen-everywhere=on", true)]
    [InlineData(Local, Open, "security.tokens=on", false)]
    [InlineData(Open, Open, "security.tokens=on", true)]
    [InlineData(Open, Open, "security.allow=none", false)]
    [InlineData(Open, Open, "security.allow=10.0.0.0/24", false)]
    public void An_old_directory_needs_a_choice_if_other_machines_could_use_it(string peers, string users, string setting, bool isRefused)
    {
        CreateOldDirectory();

        Assert.Equal(isRefused, AllowCheck.FindProblem(SettingsFor(peers, users, setting)) is not null);
    }

    [Theory]
    [InlineData(TlsMode.Required, true, false)]
    [InlineData(TlsMode.Required, false, true)]
    [InlineData(TlsMode.Send, true, true)]
    public void A_secured_node_needs_no_choice_once_it_has_both_certificates_and_tokens(TlsMode tls, bool hasTokens, bool isRefused)
    {
        CreateOldDirectory();
        if (hasTokens)
        {
            File.WriteAllText(Path.Combine(directory.Path, "tokens-asked"), "");
        }

        var settings = SettingsFor(Open, Open);
        settings = settings with { Security = settings.Security with { Certificate = "node.pem", Transition = tls } };

        Assert.Equal(isRefused, AllowCheck.FindProblem(settings) is not null);
    }

    [Fact]
    public void A_missing_directory_and_a_directory_of_this_release_need_no_choice()
    {
        Assert.Null(AllowCheck.FindProblem(SettingsFor(Open, Open)));

        WorkingDirectory.Open(directory.Path, "keva", new NodeId(1)).Dispose();

        Assert.Null(AllowCheck.FindProblem(SettingsFor(Open, Open)));
    }

    // An operator who goes back must remove the setting, and may forget it at the next upgrade.
    [Fact]
    public void An_old_directory_needs_the_choice_even_after_this_release_has_run_it()
    {
        CreateOldDirectory();
        using (var opened = WorkingDirectory.OpenExisting(directory.Path))
        {
            opened.SetElectionTimeout(TimeSpan.FromSeconds(1));
        }

        var refusal = Assert.Throws<IOException>(() => NodeFoundation.Open(SettingsFor(Open, Open)));

        Assert.Matches("192.0.2.1:3800.*--allow.*none.*http.hosts", refusal.Message);
    }

    private void CreateOldDirectory()
    {
        WorkingDirectory.Open(directory.Path, "keva", new NodeId(1)).Dispose();
        var file = Path.Combine(directory.Path, "node.json");
        var identity = JsonNode.Parse(File.ReadAllText(file))!.AsObject();
        Assert.True(identity.Remove("closed_by_default"));
        File.WriteAllText(file, identity.ToJsonString());
    }

    private NodeSettings SettingsFor(string peers, string users, string setting = "") => SettingsLoader.Load(new StartOptions
    {
        WorkingDirectory = directory.Path,
        KevaAddress = $"{peers}:3700",
        UserAddress = $"{users}:3800",
        Set = setting.Length == 0 ? [] : [setting],
    }).Settings!;
}
