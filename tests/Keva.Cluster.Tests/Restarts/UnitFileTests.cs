using Keva.Cli.Commands.Setup;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Setup;
using Keva.Tests;

namespace Keva.Cluster.Tests.Restarts;

[Trait(Tier.Name, Tier.Quick)]
public sealed class UnitFileTests
{
    private const string CommitOf1_0 = "161f1f9";

    private static readonly string Template = SetupTexts.UnitTemplate;

    [Theory]
    [InlineData("%l", "")]
    [InlineData("db1", "")]
    [InlineData("keva", "")]
    [InlineData("db4", "10.0.0.1:3700,[fd00::2]:3700")]
    public void A_new_unit_keeps_the_name_and_the_seeds_of_the_node(string node, string join)
    {
        var older = Template.Replace("RestartSec=2", "RestartSec=1", StringComparison.Ordinal);
        var installed = UnitFile.ForNode(older, node, join);

        Assert.Empty(UnitFile.FindEdits(installed, [Template, older]));
        Assert.Equal(UnitFile.ForNode(Template, node, join), UnitFile.Renew(installed, Template));
        Assert.Contains($"--node-identity {node} {(join is [] ? "" : $"--join {join} ")}--work", installed, StringComparison.Ordinal);
    }

    [Fact]
    public void A_copy_of_the_template_becomes_a_copy_of_the_new_template() => Assert.Equal(Template, UnitFile.Renew(Template, Template));

    [Theory]
    [InlineData("LimitNOFILE=65536", "LimitNOFILE=9", "LimitNOFILE")]
    [InlineData("ProtectHome=yes", "#ProtectHome=yes", "ProtectHome")]
    [InlineData("UMask=0077", "UMask=0077\nEnvironment=KEVA__GOSSIP__ENCRYPT_KEY=secret", "Environment")]
    [InlineData("%S/keva", "/data", "ExecStart")]
    [InlineData("--node-identity db1", "", "Description ExecStart")]
    [InlineData("UMask=0077", "  UMask=0077\r\n\n; a note", "")]
    public void An_edit_is_named_by_its_directive_without_its_value(string text, string replacement, string edits)
    {
        var edited = UnitFile.ForNode(Template, "db1", "").Replace(text, replacement, StringComparison.Ordinal);

        Assert.Equal(edits, string.Join(' ', UnitFile.FindEdits(edited, [Template])));
    }

    [FactIfCommit(CommitOf1_0)]
    public async Task The_unit_of_1_0_0_is_recognized_without_its_template()
    {
        var installed = UnitFile.ForNode(await TestArchive.UnitOfAsync(CommitOf1_0), "db4", "db1:3700");

        Assert.Empty(UnitFile.FindEdits(installed, [Template]));
    }

    [Fact]
    public void The_unit_awaits_the_report_without_a_time_limit()
    {
        Assert.Contains("Type=notify", Template.Split('\n', StringSplitOptions.TrimEntries));
        Assert.Contains("TimeoutStartSec=infinity", Template.Split('\n', StringSplitOptions.TrimEntries));
    }

    [Fact]
    public void The_unit_opens_the_parent_of_the_backup_directory_and_not_the_directory_itself()
    {
        Assert.Contains("directory = '/var/backups/keva'", SetupTexts.Settings("keva", "key", "hash"), StringComparison.Ordinal);
        Assert.Equal(
            ["ReadWritePaths=-/var/backups"],
            Template.Split('\n', StringSplitOptions.TrimEntries).Where(line => line.StartsWith("ReadWrite", StringComparison.Ordinal)));
    }
}
