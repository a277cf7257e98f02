using Keva.Api;
using Keva.Node.Backups.Files;
using Keva.Node.Recovery.Repairs;
using Keva.Store.Layouts;
using Keva.Tests.Node.Backups.Files;

namespace Keva.Tests.Node.Recovery.Repairs;

/// <summary>Whose backup may replace a replica. Each backup has longer logs and a later time than the survivor.</summary>
public sealed class RepairPlannerTests
{
    [Theory]
    [InlineData("present", false, true, false)]
    [InlineData("former", false, true, false)]
    [InlineData("other", false, false, false)]
    [InlineData("other", true, true, true)]
    public void A_backup_replaces_a_replica_only_if_it_is_comparable_or_preferred(string id, bool isPreferred, bool replaces, bool loses)
    {
        var plan = new RepairPlanner([Survivor(leads: true)]).Plan(BackupOf(id, isPreferred));

        Assert.Equal(replaces ? SourceKind.Backup : SourceKind.Replica, plan.Sources[1].Kind);
        Assert.Equal(loses, plan.Losses.Count > 0);
        Assert.Equal(id == "other", plan.ForeignBackup is not null);
        Assert.Contains(plan.Steps, step => step is RepairStep.Restore { Group: "gone/", Force: false });
    }

    [Theory]
    [InlineData("present", false, true)]
    [InlineData("former", false, false)]
    [InlineData("other", false, false)]
    [InlineData("other", true, true)]
    public void Only_a_preferred_backup_or_one_of_this_cluster_replaces_group_0(string id, bool isPreferred, bool replaces)
    {
        var plan = new RepairPlanner([Survivor(leads: false)]).Plan(BackupOf(id, isPreferred));

        Assert.Equal(replaces, plan.Sources[0].Kind == SourceKind.Backup);
        Assert.Equal(isPreferred, plan.Losses.Any(loss => loss.Group.Length == 0));
    }

    [Theory]
    [InlineData("a/", false)]
    [InlineData("a/cache/", true)]
    public void A_backup_never_replaces_a_group_that_it_has_left_out_and_names_what_else_it_lacks(string leftOut, bool replaces)
    {
        var backup = BackupOf("present", isPreferred: false, without: [leftOut]);

        var plan = new RepairPlanner([Survivor(leads: true)]).Plan(backup);

        Assert.Equal(replaces ? SourceKind.Backup : SourceKind.Replica, plan.Sources[1].Kind);
        Assert.Equal([leftOut], plan.LeftOut);
    }

    [Theory]
    [InlineData(9, 9, "Replica", "Replica")]
    [InlineData(10, 10, "Replica", "Replica")]
    [InlineData(10, 11, "Replica", "Backup")]
    [InlineData(11, 11, "Backup", "Backup")]
    [InlineData(11, 9, "Backup", "Replica")]
    public void Each_group_compares_its_replica_with_the_backup(int savedMain, int savedSpace, string main, string space)
    {
        var plan = new RepairPlanner([Survivor(leads: false)]).Plan(BackupAt(savedMain, savedSpace));

        Assert.Equal(main, plan.Sources[0].Kind.ToString());
        Assert.Equal(space, plan.Sources[1].Kind.ToString());
        Assert.Empty(plan.Losses);
    }

    [Fact]
    public void Each_group_takes_the_backup_with_its_newest_state()
    {
        var partial = BackupAt(main: 30, space: 0) with { Place = "partial" };
        var spaces = partial.Description.Spaces!.Select(space => space with { IsMissing = true });
        BackupInventory[] backups =
        [
            BackupAt(main: 11, space: 11) with { Place = "old" },
            BackupAt(main: 12, space: 12) with { Place = "whole" },
            partial with { Description = partial.Description with { Spaces = [.. spaces] } },
        ];

        var plan = new RepairPlanner([Survivor(leads: false)]).Plan(backups);

        Assert.Equal(["partial", "whole", "whole"], plan.Sources.Select(source => source.Backup?.Place), StringComparer.Ordinal);
    }

    [Fact]
    public void Of_two_backups_with_one_revision_the_later_main_group_wins()
    {
        var older = BackupAt(main: 11, space: 20) with { Place = "1" };
        var newer = older with { Place = "2", Description = older.Description with { Main = new LogEntryModel(1, 12) } };

        Assert.Equal("2", new RepairPlanner([]).Plan(older, newer).Sources[0].Backup!.Place);
    }

    [Fact]
    public void A_backup_with_other_groups_replaces_the_cluster_and_the_plan_names_the_newer_replica()
    {
        var backup = BackupAt(main: 11, space: 9);
        var description = backup.Description with { Spaces = [backup.Description.Spaces![0]] };

        var plan = new RepairPlanner([Survivor(leads: false)]).Plan(backup with { Description = description });

        Assert.IsType<RepairStep.RestoreCluster>(Assert.Single(plan.Steps));
        Assert.Equal("a/", Assert.Single(plan.Losses).Group);
    }

    [Fact]
    public void The_planner_prefers_a_recovered_node_even_if_an_unrecovered_node_has_a_later_term()
    {
        var recovered = Survivor(leads: false);
        var main = new StoredGroupModel("", 0, Refill: null, recovered.Main! with { Last = new LogEntryModel(9, 9) });
        var late = new SurvivingNode(new ReplicasModel("host2", "2", "former", recovered.Replicas.Members, [main]), "directory");

        Assert.Equal("host1", new RepairPlanner([late, recovered]).Plan().Sources[0].Node);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_plan_names_a_move_whose_end_only_a_late_survivors_group_0_knows(bool targetKnows)
    {
        var (before, after) = (Layout.FromSpaces([]) with { Number = 5 }, Layout.FromSpaces(["a/"]) with { Number = 6 });
        var recovered = Survivor(leads: true).Replicas;
        var late = new ReplicasModel(
            "host2", "2", "former", recovered.Members, [GroupWith(0, after), GroupWith(1, targetKnows ? after : before)]);
        var leader = recovered with { Groups = [GroupWith(0, before), GroupWith(1, before)] };

        var plan = new RepairPlanner([new(leader, null), new(late, "directory")]).Plan();

        Assert.Equal(!targetKnows, plan.Losses.Any(loss => loss is { Kind: LossKind.ForgottenMove, Group: "a/", Node: "host2" }));

        StoredGroupModel GroupWith(int number, Layout layout)
        {
            var group = recovered.Groups[number];
            return group with { Replica = group.Replica! with { Layout = LayoutCodec.Encode(group.Name, layout) } };
        }
    }

    private static BackupInventory BackupOf(string id, bool isPreferred, string[]? without = null)
    {
        var description = SampleBackup.Description with
        {
            ClusterId = id,
            Without = without,
            Main = new LogEntryModel(5, 500),
            Spaces = [new BackupSpace("a/", 1, 5, 500, IsMissing: false), new BackupSpace("gone/", 2, 5, 500, IsMissing: false)],
        };
        return new BackupInventory(description, new Dictionary<string, long>(StringComparer.Ordinal)) { IsPreferred = isPreferred };
    }

    /// <summary>The survivor's logs end at index 10.</summary>
    private static BackupInventory BackupAt(int main, int space)
    {
        var description = SampleBackup.Description with
        {
            ClusterId = "present",
            Revision = main + space,
            Main = new LogEntryModel(1, main),
            Spaces = [new BackupSpace("a/", 1, 1, space, IsMissing: false), new BackupSpace("gone/", 2, 1, 1, IsMissing: false)],
        };
        return new BackupInventory(description, new Dictionary<string, long>(StringComparer.Ordinal));
    }

    private static SurvivingNode Survivor(bool leads)
    {
        var minority = new ReplicaModel(new LogEntryModel(1, 10), [["1", "2", "3"]], null, 1, 1_000_000, DateTimeOffset.UnixEpoch, null);
        StoredGroupModel[] groups =
        [
            new("", 0, Refill: null, leads ? minority with { Voters = [["1"]], Leader = "host1" } : minority),
            new("a/", 1, Refill: null, minority),
            new("gone/", 2, Refill: null, Replica: null),
        ];
        return new(new ReplicasModel("host1", "1", "present", [new("1", "host1", "", "")], groups, FormerClusterIds: ["former"]), null);
    }
}
