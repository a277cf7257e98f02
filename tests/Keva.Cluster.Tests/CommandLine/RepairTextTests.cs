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

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_plan_that_loses_writes_suggests_a_backup_only_if_it_has_none(bool hasBackup)
    {
        var plan = new RepairPlan([new("", SourceKind.Replica, "host1")], [], [new RepairStep.Recover(new("host1", "dir"), "aa")]);

        var text = new RepairText(hasBackup ? ["a.backup"] : []).Format(plan);

        Assert.Equal(!hasBackup, text.Contains("add --backup FILE", StringComparison.Ordinal));
    }

    [Fact]
    public void The_plan_for_a_late_survivor_says_what_is_lost_and_how_to_get_it_back()
    {
        var replica = new ReplicaModel(new LogEntryModel(1, 9), [], null, 1184, null, null, null);
        var plan = new RepairPlan(
            [new("", SourceKind.Majority)],
            [new(LossKind.NewerReplica, "", "host2", replica)],
            [new RepairStep.Adopt(new("host2", "dir"), "bb")]);

        var text = new RepairText([]).Format(plan);

        Assert.DoesNotContain("nothing", text, StringComparison.Ordinal);
        Assert.Contains("You lose:", text, StringComparison.Ordinal);
        Assert.Contains("keva restore FILE --missing", text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_last_run_speaks_only_of_itself_and_not_of_the_id_in_the_backup()
    {
        var plan = new RepairPlan([new("", SourceKind.Majority)], [], []) { ForeignBackup = Backup("a.backup", 10).Description };

        var text = new RepairText(["a.backup"]).Format(plan);

        Assert.Contains("nothing in this run", text, StringComparison.Ordinal);
        Assert.DoesNotContain("No surviving node", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, true, false)]
    [InlineData(true, false, true)]
    [InlineData(false, true, true)]
    public void The_plan_omits_the_manual_steps_only_if_they_are_printed_later(bool isConfirmed, bool hasOwnStep, bool isListed)
    {
        RepairStep[] own = hasOwnStep ? [new RepairStep.Rebuild("a/")] : [];
        var plan = new RepairPlan([], [], [.. own, new RepairStep.GiveUp("b/", HasLayout: false)]);

        Assert.Equal(isListed, new RepairText([]).Format(plan, isConfirmed).Contains("You must:", StringComparison.Ordinal));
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
