using System.Text;
using Keva.Node.Backups.Files;
using Keva.Node.Gateway;
using Keva.Raft;
using Keva.Store;
using Keva.Store.Layouts;
using Keva.Store.Versions;
using Keva.Tests.Node.Http;

namespace Keva.Tests.Node.Backups.Files;

public sealed class BackupSourceTests
{
    private readonly ScriptedKeyValueService service = new();
    private readonly List<BackupGroup> groups = [];
    private readonly List<bool> holds = [];
    private Layout? layout;
    private VersionRules rules = VersionRules.None;

    public BackupSourceTests() => Add("", new FakeSnapshot(["a"], chunk: 1, revision: 3));

    [Fact]
    public async Task A_backup_from_a_lagging_node_includes_a_newly_created_space()
    {
        // The node lags behind, and catches up when it reads.
        service.Before = () =>
        {
            service.Before = null;
            Add("b/", new FakeSnapshot(["b/1"], chunk: 1, revision: 4));
            return Task.CompletedTask;
        };

        var opening = await OpenAsync();

        Assert.Equal(2, opening.Snapshot!.RecordCount);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_backup_fails_and_closes_its_snapshots_if_one_group_is_unreadable(bool skipsUnavailable)
    {
        var opened = new FakeSnapshot(["b/1"], chunk: 1, revision: 4);
        var failure = new KevaFailure(KevaError.NotReady, "no");
        Add("b/", opened);
        groups.Add(GroupOf("c/", (_, _) => Task.FromResult(new BackupOpening(null, failure))));

        Assert.Equal(new BackupOpening(null, failure), await OpenAsync(skipsUnavailable));
        Assert.True(opened.Closed.Task.IsCompleted);
    }

    [Fact]
    public async Task A_backup_has_the_upper_bound_of_each_group_that_it_shows_within_a_batch()
    {
        var snapshot = new FakeSnapshot(["b/1"], chunk: 1, revision: 4);
        var within = new BackupOpening(snapshot, null) { UpperBound = new EntryId(new LogIndex(8), new Term(2)) };
        groups.Add(GroupOf("b/", (_, _) => Task.FromResult(within)));

        var (group, bound) = Assert.Single((await OpenAsync()).UpperBounds!);

        Assert.Equal(("b/", 2, 8), (group, bound.Term, bound.Index));
    }

    [Fact]
    public async Task A_backup_includes_a_busy_group_that_serves_reads_although_its_majority_is_unknown()
    {
        var openings = new Queue<BackupOpening>(
            [new(null, new KevaFailure(KevaError.Busy, "busy")), new(new FakeSnapshot(["b/1"], chunk: 1, revision: 4), null)]);
        groups.Add(GroupOf("b/", (_, _) => Task.FromResult(openings.Dequeue())) with
        {
            ProbeAsync = () => Task.FromResult<KevaFailure?>(null),
        });

        var opening = await OpenAsync(skipsUnavailable: true);

        Assert.False(Assert.Single(opening.Groups!).IsMissing);
    }

    [Fact]
    public async Task A_backup_pauses_a_move_and_restarts_if_a_slice_changed_its_owner_meanwhile()
    {
        var first = new FakeSnapshot([], chunk: 1, revision: 4);
        var moving = Moving().Closing(new Slice(KeyInterval.UserKeys, Home.Main, Home.Spread(1)));
        layout = moving;
        groups.Add(GroupOf("part:0", (_, _) =>
        {
            var snapshot = layout == moving ? first : new FakeSnapshot(["a"], chunk: 1, revision: 8);
            layout = layout == moving ? moving.Switched(keys: 1) : layout;
            return Task.FromResult(new BackupOpening(snapshot, null));
        }));

        var opening = await OpenAsync();

        Assert.True(first.Closed.Task.IsCompleted);
        Assert.Equal((8, moving.Number + 1), (opening.Snapshot!.Metadata.Revision, opening.Layout!.Number));
        Assert.Equal([true, false], holds);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_backup_begins_again_if_a_space_is_created_or_deleted_while_it_opens(bool isCreated)
    {
        var other = GroupOf("c/", (_, _) => Task.FromResult(new BackupOpening(new FakeSnapshot([], 1, 4), null)));
        groups.Add(GroupOf("b/", (_, _) =>
        {
            groups.Remove(other);
            groups.AddRange(isCreated ? [other] : []);
            return Task.FromResult(new BackupOpening(new FakeSnapshot([], chunk: 1, revision: 4), null));
        }));
        groups.AddRange(isCreated ? [] : [other]);

        var opening = await OpenAsync();

        Assert.Equal(isCreated, opening.Groups!.Any(group => group.Prefix == "c/"));
    }

    [Fact]
    public async Task An_unavailable_part_is_listed_as_a_missing_part_and_not_as_a_space()
    {
        layout = Moving();
        groups.Add(GroupOf("part:0", (_, _) => throw new InvalidOperationException()) with
        {
            ProbeAsync = () => Task.FromResult<KevaFailure?>(new(KevaError.NoLeader, "no")),
        });

        var opening = await OpenAsync(skipsUnavailable: true);

        var description = BackupDescription.Decode(SampleBackup.Description.With(opening.Groups!, opening.Layout).Encode())!;
        Assert.Null(description.Spaces);
        Assert.Equal(["part:0"], description.MissingParts);
        Assert.Equal([new BackupRule("", "", 1, "")], description.Rules);
    }

    [Fact]
    public async Task There_is_no_backup_during_a_restore_or_while_the_layout_is_in_doubt()
    {
        layout = Moving().Closing(Slice.ForRestore);
        Assert.Contains("being restored", (await OpenAsync()).Failure!.Message, StringComparison.Ordinal);

        layout = Moving() with { IsInDoubt = true };
        Assert.Contains("was recovered", (await OpenAsync()).Failure!.Message, StringComparison.Ordinal);
        Assert.Empty(holds);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_backup_is_opened_again_if_a_rule_for_versions_was_made_meanwhile(bool isDroppedAgain)
    {
        var rule = new VersionRule("s/", VersionRule.DefaultCount, VersionRule.DefaultBudget);
        var openings = 0;
        groups[0] = GroupOf("", (_, _) =>
        {
            if (++openings == 1)
            {
                rules = isDroppedAgain ? rules.With(rule).Without(rule) : rules.With(rule);
            }

            return Task.FromResult(new BackupOpening(new FakeSnapshot(["a"], chunk: 1, revision: 3), null));
        });

        var opening = await OpenAsync();

        Assert.Equal((2, isDroppedAgain ? 0 : 1), (openings, opening.Versioned!.Count));
    }

    private static BackupGroup GroupOf(string prefix, OpenSnapshotAt open) => new(Encoding.UTF8.GetBytes(prefix), open, ProbeAsync: null);

    private static Layout Moving() => new(1, HomeMap.AllInMain, new LayoutRules([new LayoutRule("", Home.Spread(1))]));

    private Task<BackupOpening> OpenAsync(bool skipsUnavailable = false) =>
        new BackupSource(service, () => groups, () => layout, HoldAsync) { VersionRules = () => rules }
            .OpenAsync(skipsUnavailable, default);

    private Task HoldAsync(bool isHeld)
    {
        holds.Add(isHeld);
        return Task.CompletedTask;
    }

    private void Add(string prefix, FakeSnapshot snapshot) =>
        groups.Add(GroupOf(prefix, (_, _) => Task.FromResult(new BackupOpening(snapshot, null))));
}
