using Keva.Api;
using Keva.Node.Backups.Files;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Recovery.Replicas;
using Keva.Store.Layouts;
using Keva.Tests.Node.Backups.Files;

namespace Keva.Tests.Node.Recovery.Repairs;

/// <summary>The cluster has a main group and one part. A backup has the same position in both logs.</summary>
public sealed class SourceChoiceTests
{
    private const string Part = "part:0";
    private const string Replica = "the replica";

    private static readonly SurvivingNode Survivor = new(
        new ReplicasModel("host1", "1", SampleBackup.Description.ClusterId, [], [new("", 0, Refill: null, ReplicaAt(10))]), null);

    /// <summary>The replicas end at entry 10.</summary>
    [Theory]
    [InlineData(9, 9, Replica)]
    [InlineData(10, 10, Replica)]
    [InlineData(11, 11, "x")]
    [InlineData(8, 10, Replica)]
    [InlineData(10, 11, "x")]
    [InlineData(10, 20, "x")]
    public void A_replica_wins_only_if_it_has_every_change_of_the_backup(long last, long upperBound, string expected) =>
        Assert.Equal([expected, expected], Choose(Backup("x", revision: 100, last, upperBound)));

    [Fact]
    public void A_replica_within_the_range_of_older_files_is_refused_until_the_operator_prefers_the_backup()
    {
        var backup = Backup("x", revision: 100, last: 8, upperBound: 12);

        var refusal = Assert.Throws<ClusterRecoveryException>(() => Choose(backup));

        AssertNames(refusal, "the backup x", "the replica on host1", $"--prefer-backup-of {Survivor.ClusterId}");
        AssertNames(Assert.Throws<ClusterRecoveryException>(() => Choose(backup with { IsOnNode = true })), "host1", "recovery.source=x");
        Assert.Equal(["x", "x"], Choose(backup with { IsPreferred = true }));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1234, false)]
    public void A_backup_that_was_built_from_the_files_of_release_1_1_0_is_told_from_a_direct_one(long ticks, bool isBuilt)
    {
        var backup = Whole("x", revision: 9);
        var time = DateTime.UnixEpoch.AddMilliseconds(5).AddTicks(ticks);
        backup = backup with { Description = backup.Description with { Time = time, UpperBounds = null } };

        var refusal = Record.Exception(() => Assert.Equal([Replica, Replica], Choose(backup)));

        Assert.Equal(isBuilt ? typeof(ClusterRecoveryException) : null, refusal?.GetType());
    }

    [Theory]
    [InlineData(9, true)]
    [InlineData(10, false)]
    public void A_backup_that_an_older_release_has_built_may_be_newer_than_any_replica(long last, bool isRefused)
    {
        var backup = Backup("x", revision: 100, last, last);
        backup = backup with { Description = backup.Description with { TermIdentity = 7, UpperBounds = null } };

        var refusal = Record.Exception(() => Assert.Equal(["x", "x"], Choose(backup)));

        Assert.Equal(isRefused, refusal is ClusterRecoveryException);
        Assert.Equal(isRefused, refusal?.Message.Contains("keva backup build", StringComparison.Ordinal) ?? false);
    }

    [Fact]
    public void An_earlier_backup_proves_that_a_later_one_of_older_files_is_newer_than_the_replica() =>
        Assert.Equal(["later", "later"], Choose(Backup("earlier", 100, last: 12, upperBound: 12), Backup("later", 101, 8, upperBound: 15)));

    [Fact]
    public void After_a_rollback_the_later_term_wins_whatever_the_revisions_and_clocks_say()
    {
        var abandoned = Backup("abandoned", revision: 200, last: 50, upperBound: 50);

        Assert.Equal(["present", "present"], Choose(abandoned, Backup("present", revision: 100, last: 12, upperBound: 12, term: 2)));
    }

    [Fact]
    public void A_backup_that_leaves_out_a_space_ranks_below_an_older_one_with_its_keys()
    {
        var older = WithSpace(Backup("older", revision: 100, last: 11, upperBound: 11));
        var newer = WithSpace(Backup("newer", revision: 200, last: 20, upperBound: 20));
        newer = newer with { Description = newer.Description with { Without = ["s/"] } };

        Assert.Equal("older", new SourceChoice([older, newer]).ForGroup(Survivor, "s/", replica: null, isDrained: false)?.Place);

        static BackupInventory WithSpace(BackupInventory backup) =>
            backup with { Description = backup.Description with { Spaces = [backup.Description.Parts![0] with { Prefix = "s/" }] } };
    }

    [Fact]
    public void A_new_cluster_begins_from_a_newer_backup_that_lacks_a_part_and_gets_that_part_from_the_newest_other_one()
    {
        var plan = new RepairPlanner([]).Plan(Whole("old", 100), Whole("whole", 150), Partial("partial", 200));

        Assert.Equal([("", "partial"), (Part, "whole")], plan.Sources.Select(source => (source.Group, source.Backup!.Place)));
    }

    [Fact]
    public void A_new_cluster_is_refused_if_an_older_release_has_not_said_which_keys_a_newer_backup_lacks()
    {
        var partial = Partial("partial", 200);
        partial = partial with { Description = partial.Description with { Homes = null } };

        AssertNames(RefusalOfNewCluster(Whole("whole", 100), partial), "the backup partial", "the backup whole", "leave the other");
    }

    [Fact]
    public void A_new_cluster_is_refused_if_its_groups_are_newest_on_different_nodes()
    {
        var (earlier, later) = (Whole("n1", 100) with { IsOnNode = true }, Whole("n2", 150) with { IsOnNode = true });
        var partial = Partial("n1", 200) with { IsOnNode = true };
        var combined = partial with { Description = new BackupCombination([earlier.Description, partial.Description]).Describe() };

        AssertNames(RefusalOfNewCluster(combined, later), "the backups of n1", "the backups of n2", "recovery.source=n1");
        AssertNames(RefusalOfNewCluster(partial, later), "the backups of n1", "the backups of n2", "recovery.source=n2");
        Assert.Equal("n1", new SourceChoice([combined with { IsPreferred = true }, later]).ForNewCluster(null).Place);
    }

    [Fact]
    public void Of_two_states_from_before_a_part_existed_the_later_one_wins_even_against_a_combination()
    {
        var partial = Partial("n1", 200) with { IsOnNode = true };
        var combined = partial with { Description = new BackupCombination([BeforePart(100), partial.Description]).Describe() };
        var later = Whole("n2", 150) with { IsOnNode = true, Description = BeforePart(150) };

        Assert.Equal("n2", new SourceChoice([combined, later]).ForGroup(Survivor, Part, replica: null, isDrained: false)?.Place);
        AssertNames(RefusalOfNewCluster(combined, later), "the backups of n1", "the backups of n2");

        static BackupDescription BeforePart(long revision) => Whole("", revision).Description with { Parts = null, UpperBounds = null };
    }

    [Fact]
    public void A_group_from_a_former_cluster_keeps_its_position_while_a_new_group_waits_for_its_keys()
    {
        var partial = Partial("n1", 200);
        var waiting = partial.Description with { Parts = [new(Part, 2, 0, 0, IsMissing: true)] };
        var former = Whole("n1", 100).Description with { ClusterId = "former" };
        var combined = partial with { Description = new BackupCombination([former, waiting]).Describe() };

        Assert.Equal("n2", new SourceChoice([combined, Whole("n2", 150)]).ForGroup(Survivor, Part, replica: null, isDrained: false)?.Place);
    }

    [Fact]
    public void Nodes_give_up_a_part_that_no_backup_has_only_if_the_operator_names_the_source()
    {
        var partial = Partial("n1", 200) with { IsOnNode = true };

        AssertNames(RefusalOfNewCluster(partial), Part, "recovery.source=n1");
        Assert.Equal("n1", new SourceChoice([partial with { IsPreferred = true }]).ForNewCluster(null).Place);
    }

    [Theory]
    [InlineData(-60, false)]
    [InlineData(60, true)]
    public void A_new_cluster_is_refused_if_a_lower_revision_has_a_later_term_and_time(int secondsLater, bool isRefused)
    {
        var lower = Backup("lower", revision: 100, last: 12, upperBound: 12, term: 2);
        lower = lower with { Description = lower.Description with { Time = lower.Description.Time.AddSeconds(secondsLater) } };
        var choice = new SourceChoice([lower, Whole("higher", 200)]);

        var refusal = Record.Exception(() => Assert.Equal("higher", choice.ForNewCluster(null).Place));

        Assert.Equal(isRefused ? typeof(ClusterRecoveryException) : null, refusal?.GetType());
    }

    private static void AssertNames(Exception refusal, params string[] texts) =>
        Assert.All(texts, text => Assert.Contains(text, refusal.Message, StringComparison.Ordinal));

    private static ClusterRecoveryException RefusalOfNewCluster(params BackupInventory[] backups) =>
        Assert.Throws<ClusterRecoveryException>(() => new SourceChoice(backups).ForNewCluster(null));

    /// <summary>The sources of the main group and of the part.</summary>
    private static List<string> Choose(params BackupInventory[] backups)
    {
        var choice = new SourceChoice(backups);
        var part = choice.ForGroup(Survivor, Part, SourceState.Of(Survivor.Name, group: 1, ReplicaAt(10)), isDrained: false);
        return [choice.ForMain(Survivor)?.Place ?? Replica, part?.Place ?? Replica];
    }

    private static ReplicaModel ReplicaAt(long index) => new(new LogEntryModel(1, index), [["1", "2", "3"]], null, 1, 50, null, null);

    private static BackupInventory Whole(string place, long revision) => Backup(place, revision, last: revision, upperBound: revision);

    private static BackupInventory Partial(string place, long revision)
    {
        var backup = Whole(place, revision);
        return backup with { Description = backup.Description.With([new(Part, 1, 0, 0, IsMissing: true)], Layout.FromSpaces([])) };
    }

    private static BackupInventory Backup(string place, long revision, long last, long upperBound, long term = 1)
    {
        var bound = new LogEntryModel(term, upperBound);
        var description = SampleBackup.Description with
        {
            Revision = revision,
            Ordered = true,
            Main = new LogEntryModel(term, last),
            Parts = [new BackupSpace(Part, 1, term, last, IsMissing: false)],
            UpperBounds = new Dictionary<string, LogEntryModel>(StringComparer.Ordinal) { [""] = bound, [Part] = bound },
        };
        return new BackupInventory(description, new Dictionary<string, long>(StringComparer.Ordinal)) { Place = place };
    }
}
