using Keva.Api;
using Keva.Cli.Commands.Repairs;
using Keva.Node.Backups.Files;
using Keva.Node.Recovery.Repairs;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

[Trait(Tier.Name, Tier.Quick)]
public sealed class RepairTextTests
{
    [Theory]
    [InlineData(false, "newer.backup")]
    [InlineData(true, "combined.backup")]
    public void The_plan_for_a_new_cluster_combines_the_backups_only_if_the_newest_lacks_a_group(bool isPartial, string restored)
    {
        BackupInventory[] backups = [Backup("oldest.backup", 10), Backup("earlier.backup", 20), Backup("newer.backup", 30, isPartial)];

        var text = new RepairText([.. backups.Select(backup => backup.Place)]).Format(new RepairPlanner([]).Plan(backups));

        const string combine = "keva backup build newer.backup earlier.backup --output combined.backup";
        Assert.Equal(isPartial, text.Contains(combine, StringComparison.Ordinal));
        Assert.Contains($"keva restore {restored} --working-directory", text, StringComparison.Ordinal);
    }

    private static BackupInventory Backup(string path, long revision, bool isPartial = false)
    {
        var description = new BackupDescription("demo", "00000000000000aa", "host1", DateTime.UnixEpoch, revision, "2.0.0")
        {
            Main = new LogEntryModel(1, revision),
            Ordered = true,
            Spaces = [isPartial ? new("a/", 1, 0, 0, IsMissing: true) : new("a/", 1, 1, revision, IsMissing: false)],
        };
        return new BackupInventory(description, new Dictionary<string, long>(StringComparer.Ordinal)) { Place = path };
    }
}
