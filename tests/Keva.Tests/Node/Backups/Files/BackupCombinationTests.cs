using System.Text;
using Keva.Api;
using Keva.Node.Backups.Files;
using Keva.Node.Group.Checkpoints;
using Keva.Store;
using Keva.Store.Layouts;

namespace Keva.Tests.Node.Backups.Files;

/// <summary>Each value names the revision of its backup.</summary>
public sealed class BackupCombinationTests
{
    private static readonly Layout Spaces = Layout.FromSpaces(["a/", "b/"]);

    [Fact]
    public async Task Each_group_gets_its_newest_keys_and_deleted_keys_stay_deleted()
    {
        var whole = Backup(Describe(10, missing: []), "a/1", "a/deleted", "b/1", "deleted", "m");
        var lacksB = Backup(Describe(20, missing: ["b/"]), "a/1", "m");
        var lacksBoth = Backup(Describe(30, missing: ["a/", "b/"]), "m", "new");

        var (description, keys) = await CombineAsync(whole, lacksBoth, lacksB);

        Assert.Equal(["a/1=20", "b/1=10", "m=30", "new=30"], keys);
        Assert.True(description.IsComplete);
        Assert.Equal([(20, 20), (10, 10)], description.Groups.Select(group => (group.LastIndex, group.From!.Revision)));
        Assert.Equal((30, 30), (description.Revision, description.Main!.Index));
    }

    [Fact]
    public async Task In_the_middle_of_a_move_the_homes_of_the_keys_count_and_not_the_rules()
    {
        // The keys of a/ are wanted in group 0, but have not left their space yet.
        var moving = Spaces with { Number = 4, Rules = Layout.FromSpaces(["b/"]).Rules };
        var whole = Backup(Describe(10, missing: []), "a/1", "m");

        var (_, keys) = await CombineAsync(whole, Backup(Describe(20, missing: ["a/"], moving), "m"));

        Assert.Equal(["a/1=10", "m=20"], keys);
    }

    [Fact]
    public async Task A_partial_backup_of_an_older_release_with_rules_gets_no_keys()
    {
        var older = Describe(20, missing: ["a/"], Spaces) with { Homes = null };

        var (description, keys) = await CombineAsync(Backup(Describe(10, missing: []), "a/1", "m"), Backup(older, "m"));

        Assert.Equal(["m=20"], keys);
        Assert.Equal(["a/"], description.MissingSpaces);
    }

    [Fact]
    public void A_partial_backup_fills_no_group_into_which_keys_have_moved_since_and_is_named()
    {
        var whole = Describe(5, missing: []);
        var beforeMove = Describe(10, missing: ["b/"], Layout.FromSpaces(["b/"]) with { Number = 1 });

        var combination = new BackupCombination([whole, beforeMove, Describe(20, missing: ["a/"], Spaces with { Number = 2 })]);

        Assert.Same(whole, combination.SourceOf("a/"));
        Assert.Matches("revision 10 .*'a/'.* revision 20", Assert.Single(combination.DescribeSkipped()));
    }

    [Fact]
    public void A_partial_backup_fills_a_group_if_only_other_keys_have_moved_since()
    {
        var earlier = Describe(10, missing: ["b/"], Layout.FromSpaces(["a/"]) with { Number = 1 });

        var combination = new BackupCombination([Describe(5, missing: []), earlier, Describe(20, ["a/"], Spaces with { Number = 2 })]);

        Assert.Same(earlier, combination.SourceOf("a/"));
        Assert.Empty(combination.DescribeSkipped());
    }

    [Fact]
    public void A_replaced_replica_fills_no_group_of_a_cluster_that_has_moved_keys()
    {
        var replica = Describe(10, missing: ["b/"]) with { Main = new LogEntryModel(0, 0) };

        Assert.Same(replica, new BackupCombination([replica, Describe(20, missing: ["a/"])]).SourceOf("a/"));
        Assert.Null(new BackupCombination([replica, Describe(20, missing: ["a/"], Spaces with { Number = 2 })]).SourceOf("a/"));
    }

    [Fact]
    public void A_combined_backup_counts_for_each_group_with_the_revision_of_that_group()
    {
        var combined = new BackupCombination([Describe(10, missing: []), Describe(30, missing: ["a/"])]).Describe();
        var between = Describe(20, missing: []);

        Assert.Same(between, new BackupCombination([combined, between, Describe(40, missing: ["a/"])]).SourceOf("a/"));
        Assert.Matches("revision 20 .*'a/'", Assert.Single(new BackupCombination([combined, between]).DescribeSkipped()));
    }

    [Fact]
    public void A_space_that_no_earlier_backup_lists_stays_missing_instead_of_looking_empty()
    {
        var beforeSpaces = Describe(10, missing: []).With([], layout: null);

        Assert.Equal(["a/"], new BackupCombination([beforeSpaces, Describe(20, missing: ["a/"])]).Describe().MissingSpaces);
    }

    [Fact]
    public void Only_the_filled_groups_lack_the_keys_that_the_changes_have_left_out()
    {
        var built = Describe(10, missing: []) with { Without = ["a/cache/", "b/", "cache/"] };

        Assert.Equal(["a/cache/"], new BackupCombination([built, Describe(20, missing: ["a/"])]).Describe().Without);
    }

    [Fact]
    public async Task Damage_at_the_end_of_an_earlier_backup_fails_the_combination()
    {
        var whole = Backup(Describe(10, missing: []), "a/1");
        whole[^1] ^= 1;

        await Assert.ThrowsAsync<BackupException>(() => CombineAsync(whole, Backup(Describe(20, missing: ["a/"]), "m")));
    }

    private static BackupDescription Describe(long revision, string[] missing, Layout? layout = null)
    {
        BackupSpace[] groups = [Space("a/", 1), Space("b/", 2)];
        return SampleBackup.Description.With(groups, layout) with { Revision = revision, Main = new LogEntryModel(1, revision) };

        BackupSpace Space(string name, uint number) =>
            missing.Contains(name) ? new(name, number, 0, 0, IsMissing: true) : new(name, number, 1, revision, IsMissing: false);
    }

    private static byte[] Backup(BackupDescription description, params string[] keys)
    {
        var value = Encoding.UTF8.GetBytes(FormattableString.Invariant($"{description.Revision}"));
        var records = keys.Select(key => KeyValueRecord.Create(new RecordView(Encoding.UTF8.GetBytes(key), value, 1, 1, version: 1)));
        return SampleBackup.Of(records.Select(CheckpointRecords.From), description);
    }

    private static async Task<(BackupDescription Description, List<string> Keys)> CombineAsync(params byte[][] backups)
    {
        using var target = new MemoryStream();
        var inputs = Array.ConvertAll(backups, backup => new BackupReader(new MemoryStream(backup), "input"));
        await CombinedBackupWriter.WriteAsync(inputs, target, default);

        target.Position = 0;
        using var reader = new BackupReader(target, "result");
        var description = await reader.BeginAsync(default);
        List<string> keys = [];
        while (await reader.ReadAsync(default) is { } records)
        {
            foreach (var record in records)
            {
                keys.Add($"{Encoding.UTF8.GetString(record.Key)}={Encoding.UTF8.GetString(record.Value)}");
            }
        }

        return (description, keys);
    }
}
