using System.Text;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Spaces;

namespace Keva.Tests.Store;

/// <summary>The table of spaces in the state of group 0, and what becomes of requests for keys that belong to a space.</summary>
public sealed class SpaceTests
{
    private static readonly int VersionWithSpaces = Math.Max(CommandVersions.Of(CommandKind.SpaceTransaction), CommandVersions.Automatic);

    private static readonly byte[] Founders = [1, 2, 3];

    private readonly StoreReplica replica = new();

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private TransactionResult Create(string prefix) => Apply(TransactionStep.CreateSpace(Bytes(prefix), Founders));

    private TransactionResult Apply(params TransactionStep[] steps) =>
        replica.Apply(new Transaction([], [.. steps], []).Encode(new ProposalOrigin(1, 1))).Transaction!;

    private string? SpaceOf(string key) =>
        replica.Machine.Spaces.Find(Bytes(key)) is { } space ? Encoding.UTF8.GetString(space.Prefix.Span) : null;

    [Fact]
    public void A_new_space_gets_its_own_group_and_starts_at_the_current_log_position()
    {
        replica.Set("a", "1");

        Assert.Equal(TransactionRefusal.None, Create("cache/").Refusal);
        Assert.Equal(TransactionRefusal.None, Create("app/").Refusal);

        var spaces = replica.Machine.Spaces.All;
        Assert.Equal(["app/", "cache/"], spaces.Select(space => Encoding.UTF8.GetString(space.Prefix.Span)));
        Assert.Equal([2u, 1u], spaces.Select(space => space.Group));
        Assert.Equal(new SpaceStart(Index: 2, Term: 1, Revision: 2), spaces[1].Start);
        Assert.Equal(Founders, spaces[0].Configuration.ToArray());
        Assert.True(spaces[0] is { IsSettled: true, HasMoved: false, IsEnding: false });
        Assert.Equal(1, replica.Machine.Count);
        replica.Machine.CheckInvariants();
    }

    [Theory]
    [InlineData("cache/", "cache/")]
    [InlineData("cache/x", "cache/")]
    [InlineData("cache", null)]
    [InlineData("cache0", null)]
    [InlineData("b", null)]
    [InlineData("d/e", null)]
    [InlineData("d/e/f", "d/e/")]
    [InlineData("z", null)]
    public void A_key_belongs_to_the_space_whose_prefix_it_begins_with(string key, string? space)
    {
        Create("d/e/");
        Create("cache/");
        Create("a/");

        Assert.Equal(space, SpaceOf(key));
    }

    [Theory]
    [InlineData("a/", TransactionRefusal.SpaceOverlaps)]
    [InlineData("a/b/", TransactionRefusal.SpaceOverlaps)]
    [InlineData("a/b/c/", TransactionRefusal.SpaceOverlaps)]
    [InlineData("k/", TransactionRefusal.SpaceHasKeys)]
    [InlineData("a/c/", TransactionRefusal.None)]
    [InlineData("l/", TransactionRefusal.None)]
    public void A_new_space_must_not_overlap_another_space_or_existing_keys(string prefix, TransactionRefusal refusal)
    {
        Create("a/b/");
        replica.Set("k/1", "1");

        Assert.Equal(refusal, Create(prefix).Refusal);
        Assert.Equal(refusal == TransactionRefusal.None ? 2 : 1, replica.Machine.Spaces.All.Length);
    }

    [Fact]
    public void Group_0_refuses_writes_to_the_keys_of_a_space_and_takes_no_revision()
    {
        Create("cache/");
        var revision = replica.Machine.Revision;

        Assert.True(replica.Set("cache/x", "1").IsElsewhere);
        Assert.True(replica.Delete("cache/x").IsElsewhere);
        Assert.Equal(
            TransactionRefusal.Elsewhere, Apply(TransactionStep.Set(Bytes("a"), default), TransactionStep.Get(Bytes("cache/x"))).Refusal);
        foreach (var prefix in (string[])["c", "cache/", "cache/x"])
        {
            Assert.Equal(TransactionRefusal.Elsewhere, Apply(TransactionStep.DeletePrefix(Bytes(prefix))).Refusal);
        }

        Assert.Equal(revision, replica.Machine.Revision);
        Assert.False(replica.Set("cach", "1").IsElsewhere);
        Assert.Equal(TransactionRefusal.None, Apply(TransactionStep.DeletePrefix(Bytes("b"))).Refusal);
    }

    [Fact]
    public void A_conditional_update_of_a_space_detects_a_concurrent_change()
    {
        Create("cache/");
        var space = replica.Machine.Spaces.All[0];
        byte[] others = [4, 5];
        var key = SystemKeys.Space(space.Prefix.Span);
        var move = new Transaction(
            [Condition.RevisionIs(key, space.RecordRevision)],
            [TransactionStep.Set(key, (space with { Wanted = others, HasMoved = true, IsEnding = true }).Encode())],
            []);

        Assert.True(replica.Apply(move.Encode(new ProposalOrigin(1, 1))).Transaction!.Succeeded);
        Assert.False(replica.Apply(move.Encode(new ProposalOrigin(1, 1))).Transaction!.Succeeded);

        var moved = replica.Machine.Spaces.Find(Bytes("cache/x"))!;
        Assert.Equal((space.Group, space.Start), (moved.Group, moved.Start));
        Assert.Equal(Founders, moved.Configuration.ToArray());
        Assert.Equal(others, moved.Wanted.ToArray());
        Assert.True(moved is { IsSettled: false, HasMoved: true, IsEnding: true });
    }

    [Fact]
    public void Dropping_a_space_returns_its_prefix_to_group_0_at_a_higher_revision()
    {
        Create("cache/");

        Assert.Equal(TransactionRefusal.None, Apply(TransactionStep.DropSpace(Bytes("cache/"), lastRevision: 70)).Refusal);

        Assert.Equal(71, replica.Machine.Revision);
        Assert.Equal(72, replica.Set("cache/x", "1").Revision);
        Assert.Equal(TransactionRefusal.None, Apply(TransactionStep.DropSpace(Bytes("cache/"), lastRevision: 90)).Refusal);
        Assert.Equal(72, replica.Machine.Revision);
        replica.Machine.CheckInvariants();
        Create("other/");
        Assert.Equal(2u, replica.Machine.Spaces.All[0].Group);
    }

    [Fact]
    public void The_state_of_a_space_that_has_ended_refuses_every_change()
    {
        var space = new StoreReplica(new StateMachine(new SpaceStart(Index: 7, Term: 3, Revision: 5)));
        space.Set("cache/x", "1");

        Create("cache/");
        var end = Transaction.Of(TransactionStep.Set(SystemKeys.Space(Bytes("cache/")), replica.Machine.Spaces.All[0].Encode()));
        space.Apply(end.Encode(new ProposalOrigin(1, 1)));

        Assert.True(space.Set("cache/x", "2").IsElsewhere);
        Assert.NotNull(space.Machine.Spaces.Find(Bytes("cache/x")));
    }

    [Fact]
    public void The_table_is_the_same_after_a_restart()
    {
        Create("cache/");
        Create("app/");
        var checkpoint = new CheckpointCopy();
        checkpoint.TryApply(replica.Machine.TakeDelta());

        var loaded = checkpoint.Load().StateMachine!;

        Assert.Equal(replica.Machine.Spaces.All.Select(space => space.Group), loaded.Spaces.All.Select(space => space.Group));
        Assert.Equal(VersionWithSpaces, loaded.WantedCommands);
    }

    [Fact]
    public void The_state_of_a_space_continues_from_its_start_index_and_revision()
    {
        var space = new StoreReplica(new StateMachine(new SpaceStart(Index: 7, Term: 3, Revision: 5)));

        Assert.Equal(6, space.Set("cache/x", "1").Revision);
        Assert.Equal((8, 3), (space.Machine.AppliedIndex, space.Machine.AppliedTerm));
        space.Machine.CheckInvariants();
    }

    [Fact]
    public void The_command_version_for_spaces_is_enabled_only_on_request()
    {
        Assert.Equal(CommandVersions.Automatic, replica.Machine.WantedCommands);

        var wish = Transaction.Of(TransactionStep.Set(SystemKeys.Spaces, new byte[sizeof(uint)]));

        Assert.True(CommandVersions.Of(wish.Kind) <= CommandVersions.Automatic);
        replica.Apply(wish.Encode(new ProposalOrigin(1, 1)));
        Assert.Equal(VersionWithSpaces, replica.Machine.WantedCommands);
        Create("a/");
        Assert.Equal(1u, replica.Machine.Spaces.All[0].Group);
    }
}
