using System.Globalization;
using System.Text;
using Keva.Journal.Directories;
using Keva.Node.Group.Checkpoints;
using Keva.Node.Recovery.Offline;
using Keva.Node.Recovery.Replicas;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Raft.Roles;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Layouts;

namespace Keva.Tests.Node.Recovery.Repairs;

public sealed class ClusterRecoveryTests
{
    private static readonly RaftMember Host1 = MemberOf(1);
    private static readonly RaftMember Host2 = MemberOf(2);
    private static readonly RaftMember Host3 = MemberOf(3);
    private static readonly ClusterConfiguration Three = ClusterConfiguration.OfVoters([Host1, Host2, Host3]);

    [Fact]
    public void The_recovered_cluster_starts_a_new_term_at_the_next_log_index_with_one_voter()
    {
        var recovery = Plan(LogOf(term: 9, Three, Command(1, 4), Command(2, 5)));

        Assert.Equal(new EntryId(new LogIndex(3), new Term(10)), recovery.Start);
        Assert.Equal(ClusterConfiguration.OfVoters([Host1], CommandVersions.Floor), recovery.Configuration);
        Assert.Equal(new HardState(new Term(10), NodeId.None), recovery.Write.HardState);
        Assert.Equal(new LogReset(recovery.Start, recovery.Configuration), recovery.Write.Reset);
        Assert.Null(recovery.Write.Entries);
    }

    [Theory]
    [InlineData(6, CommandVersions.Floor)]
    [InlineData(CommandVersions.Floor + 1, CommandVersions.Floor + 1)]
    public void Recovery_raises_the_command_version_of_old_data_and_keeps_a_later_one(int stored, int expected)
    {
        var recovery = Plan(LogOf(term: 9, ClusterConfiguration.OfVoters([Host1, Host2, Host3], stored), Command(1, 4)));

        Assert.Equal(expected, recovery.Configuration.CommandVersion);
    }

    [Fact]
    public void Recovery_applies_the_log_entries_after_the_checkpoint()
    {
        var recovery = Plan(LogOf(term: 9, Three, Command(1, 4), Command(2, 5)), Checkpoint(1, 4, Three));

        Assert.Equal("key 2", Encoding.UTF8.GetString(Assert.Single(recovery.Records).Key.Span));
    }

    [Fact]
    public void The_recovered_cluster_keeps_its_spaces_and_their_group_numbers()
    {
        var space = Transaction.Of(TransactionStep.CreateSpace("cache/"u8.ToArray(), ClusterConfigurationCodec.Encode(Three)));
        var recovery = Plan(LogOf(term: 4, Three, Command(1, 4), Command(2, 4, space)));

        Assert.Equal(1u, Assert.Single(recovery.State.Spaces.All).Group);
        Assert.Equal(
            ["key 1", Encoding.UTF8.GetString(SystemKeys.Spaces.Span), Encoding.UTF8.GetString(SystemKeys.Space("cache/"u8))],
            recovery.Records.Select(record => Encoding.UTF8.GetString(record.Key.Span)));
    }

    [Fact]
    public void Recovery_refuses_a_damaged_log_entry()
    {
        var unreadable = new LogEntry(new LogIndex(1), new Term(4), EntryKind.Command, new byte[] { 1 });

        var refusal = Assert.Throws<ClusterRecoveryException>(() => Plan(LogOf(term: 4, Three, unreadable)));

        Assert.Contains("entry 1 is damaged", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_recovery_plan_describes_the_survivor_and_its_log_positions()
    {
        var recovery = Plan(LogOf(term: 9, Three, Command(1, 4), Command(2, 5)), Checkpoint(1, 4, Three));

        var survivor = recovery.Survivor;
        Assert.Equal((Host1.Id, "host1", 0xfeedUL), (survivor.Node, survivor.Name, survivor.Cluster.Value));
        Assert.Equal(Three, survivor.Configuration);
        Assert.Equal(SurvivorRole.Voter, survivor.Role);
        Assert.False(survivor.IsOnlyVoter);
        Assert.Equal(new Term(9), survivor.Term);
        Assert.Equal(EntryId.Zero, survivor.LogStart);
        Assert.Equal(new EntryId(new LogIndex(2), new Term(5)), survivor.LastEntry);
        Assert.Equal(new EntryId(new LogIndex(1), new Term(4)), survivor.Checkpoint);
        Assert.Equal(1, survivor.EntriesBehindCheckpoint);
    }

    [Fact]
    public void Recovery_takes_members_and_addresses_from_the_latest_configuration_in_the_log()
    {
        var moved = Host1 with { PeerAddress = "elsewhere:370" };
        var latest = ClusterConfiguration.OfVoters([moved, Host2]);

        var recovery = Plan(LogOf(term: 4, Three, Command(1, 4), Entry(2, 4, latest)));

        Assert.Equal(latest, recovery.Survivor.Configuration);
        Assert.Equal(ClusterConfiguration.OfVoters([moved], CommandVersions.Floor), recovery.Configuration);
    }

    [Fact]
    public void Recovery_turns_a_joint_configuration_into_a_single_voter()
    {
        var joint = ClusterConfiguration.OfVoters([Host2, Host3]).JointlyWith(Three);

        var recovery = Plan(LogOf(term: 4, Three, Entry(1, 4, joint)));

        Assert.Equal(SurvivorRole.Voter, recovery.Survivor.Role);
        Assert.Equal(ClusterConfiguration.OfVoters([Host1], CommandVersions.Floor), recovery.Configuration);
    }

    [Fact]
    public void Recovery_makes_a_surviving_learner_the_only_voter()
    {
        var withLearner = ClusterConfiguration.Create([Host1, Host2], [Host2.Id], learners: [Host1.Id]);

        var recovery = Plan(LogOf(term: 4, withLearner));

        Assert.Equal(SurvivorRole.Learner, recovery.Survivor.Role);
        Assert.Equal(ClusterConfiguration.OfVoters([Host1], CommandVersions.Floor), recovery.Configuration);
    }

    [Fact]
    public void Recovery_makes_a_removed_node_the_only_voter_at_its_last_address()
    {
        var recovery = Plan(LogOf(term: 4, Three, Entry(1, 4, ClusterConfiguration.OfVoters([Host2, Host3]))));

        Assert.Equal(SurvivorRole.None, recovery.Survivor.Role);
        Assert.Equal(ClusterConfiguration.OfVoters([Host1], CommandVersions.Floor), recovery.Configuration);
    }

    [Fact]
    public void A_node_that_no_configuration_ever_named_is_refused()
    {
        var outsiders = ClusterConfiguration.OfVoters([Host2, Host3]);

        var refusal = Assert.Throws<ClusterRecoveryException>(() => Plan(LogOf(term: 4, outsiders), first: ReadOnlyMemory<byte>.Empty));

        Assert.Contains("never been a member", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_plan_detects_that_the_survivor_is_already_the_only_voter()
    {
        var alone = ClusterConfiguration.Create([Host1, Host2], [Host1.Id], learners: [Host2.Id]);

        Assert.True(Plan(LogOf(term: 4, alone)).Survivor.IsOnlyVoter);
    }

    [Fact]
    public void Recovery_starts_from_the_checkpoint_if_it_is_ahead_of_the_journal()
    {
        var recovery = Plan(LogOf(term: 4, Three, Command(1, 4)), Checkpoint(20, 7, Three));

        Assert.Equal(new EntryId(new LogIndex(21), new Term(8)), recovery.Start);
        Assert.Equal(new HardState(new Term(8), NodeId.None), recovery.Write.HardState);
    }

    [Fact]
    public void Recovery_from_an_empty_journal_starts_at_index_1_and_term_1()
    {
        var recovery = Plan(new RecoveredLog(HardState.Initial, EntryId.Zero, StartConfiguration: null, []));

        Assert.Equal(Three, recovery.Survivor.Configuration);
        Assert.Equal(new EntryId(new LogIndex(1), new Term(1)), recovery.Start);
    }

    [Fact]
    public void A_journal_trimmed_beyond_the_checkpoint_is_refused()
    {
        var trimmed = new RecoveredLog(new HardState(new Term(4), NodeId.None), new EntryId(new LogIndex(10), new Term(4)), Three, []);

        var refusal = Assert.Throws<ClusterRecoveryException>(() => Plan(trimmed, Checkpoint(5, 4, Three)));

        Assert.Contains("the entries between them are missing", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_recovered_node_elects_itself_leader()
    {
        var recovery = Plan(LogOf(term: 9, Three, Command(1, 4), Command(2, 5)));
        var after = new RecoveredLog(recovery.Write.HardState!.Value, recovery.Start, recovery.Configuration, []);
        var server = Keva.Raft.Driver.Recovery.Combine(after, recovery.Start, recovery.Configuration);
        var policy = new RaftPolicy(IsLastResort: _ => false, HoldsReads: () => false);
        var core = new RaftCore(new RaftOptions(), Host1.Id, server.HardState, server.Log, server.Configuration, new Random(1), policy);

        core.Campaign();
        var sequence = 0L;
        for (var round = 0; round < 3; round++)
        {
            // Its own vote, then its first entry: each counts once it is on the disk.
            core.Log.TakeUnwritten(_ => ++sequence);
            core.OnPersisted(sequence, core.HardState);
        }

        Assert.Equal(RoleKind.Leader, core.Role);
        Assert.Equal(new LogIndex(4), core.Log.CommitIndex);
        Assert.True(core.IsConfigurationCommitted);
    }

    [Fact]
    public void Recovery_during_a_move_marks_the_layout_as_in_doubt_and_keeps_the_copied_slice()
    {
        var (spread, rules) = (Home.Spread(2), new LayoutRules([]));
        var closed = new Layout(7, HomeMap.AllInMain.With(KeyInterval.UserKeys, spread), rules)
            .Closing(new Slice(KeyInterval.UserKeys, spread, Home.Main));
        var state = new StateMachine();
        state.Reset("", closed);
        var copy = KeyValueRecord.Create(new RecordView("a"u8, "1"u8, 1, 1, version: 1));
        var install = new LayoutChange.Install("", closed, ClosedAt: 1, [copy]).ToTransaction();

        var records = Plan(LogOf(term: 1, Three, Command(1, 1, install)), new CheckpointLoaded(state, Three)).Records.ToList();

        Assert.Equal("a"u8.ToArray(), records[0].Key.ToArray());
        var stored = records.Single(record => record.KeySpan.SequenceEqual(SystemKeys.Layout.Span));
        Assert.True(LayoutCodec.DecodeRecord(stored.Value) is ("", { IsInDoubt: true, Number: 8, Slice: not null }));
    }

    private static ClusterRecovery Plan(RecoveredLog journal, CheckpointLoaded? checkpoint = null, ReadOnlyMemory<byte>? first = null) =>
        ClusterRecovery.Plan(
            new NodeIdentity(Host1.Id, Host1.Name, 0xfeed, first ?? ClusterConfigurationCodec.Encode(Three)),
            journal,
            checkpoint ?? new CheckpointLoaded(new StateMachine(), Configuration: null));

    private static CheckpointLoaded Checkpoint(long index, long term, ClusterConfiguration configuration)
    {
        var state = new StateMachine();
        for (var i = 1L; i <= index; i++)
        {
            state.ApplyEmpty(i, term);
        }

        return new CheckpointLoaded(state, configuration);
    }

    private static RecoveredLog LogOf(long term, ClusterConfiguration atStart, params LogEntry[] entries) =>
        new(new HardState(new Term(term), Host2.Id), EntryId.Zero, atStart, entries);

    private static LogEntry Command(long index, long term, ICommand? command = null) => new(
        new LogIndex(index),
        new Term(term),
        EntryKind.Command,
        (command ?? new SetCommand(Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"key {index}")), default))
            .Encode(new ProposalOrigin(1, 1)));

    private static LogEntry Entry(long index, long term, ClusterConfiguration configuration) =>
        new(new LogIndex(index), new Term(term), EntryKind.Configuration, ClusterConfigurationCodec.Encode(configuration));

    private static RaftMember MemberOf(int number) =>
        new(new NodeId((ulong)number), $"host{number}", $"host{number}:370", $"host{number}:380");
}
