using System.Text;
using Keva.Node.Gateway;
using Keva.Node.Placement.Moves;
using Keva.Node.Routing.Rounds;
using Keva.Node.Services.Sessions;
using Keva.Raft;
using Keva.Store;
using Keva.Store.Checkpoints;
using Keva.Store.Commands;
using Keva.Store.Rounds;
using Keva.Tests.Store;
using static Keva.Tests.Node.Placement.Moves.MovingCluster;

namespace Keva.Tests.Node.Routing.Rounds;

public sealed class RoundTests
{
    private const string First = "part:0";
    private const string Second = "part:1";

    private static readonly UInt128 Session = 7;
    private static readonly Transaction EndSession = Transaction.Of(TransactionStep.Delete(SystemKeys.Session(Session)));

    private readonly RoundCluster cluster = new();

    private string Alice => cluster.KeyIn(First);

    private string Bob => cluster.KeyIn(Second);

    private string Carol => cluster.KeyIn("part:2");

    [Fact]
    public void Batches_of_random_transactions_have_the_same_results_as_in_one_group()
    {
        var random = new Random(1);
        var model = new StoreReplica();
        for (var round = 0; round < 300; round++)
        {
            var batch = Enumerable.Range(0, 5).Select(_ => RandomTransaction(random));
            Transaction[] transactions = [.. batch.Where(one => Shares.SpanGroups(cluster.Table.Layout, one))];
            foreach (var (transaction, outcome) in transactions.Zip(cluster.Run([.. transactions])))
            {
                var expected = model.Apply(transaction.Encode(default)).Transaction!;
                Assert.Equal(Describe(transaction, expected), Describe(transaction, outcome.Transaction!));
            }

            Assert.Equal(model.Machine.From(default).Select(Describe), cluster.Groups.Records.Select(Describe), StringComparer.Ordinal);
        }

        Assert.All(cluster.Groups.Groups, group => group.Machine.CheckInvariants());
    }

    [Fact]
    public void All_keys_change_at_the_answered_revision_even_if_a_group_has_passed_it()
    {
        cluster.Apply(Second, new AdvanceCommand(1_000));
        var outcomes = Hold(Set(Alice, Bob, "main"));
        cluster.Apply(First, new AdvanceCommand(5_000));
        cluster.Run();

        Assert.InRange(outcomes[0].Revision, 1_001, 4_999);
        Assert.Equal(Enumerable.Repeat(outcomes[0].Revision, 3), cluster.Changes.Select(change => change.Revision));
    }

    [Fact]
    public void A_write_of_a_held_key_gets_through_before_the_next_round()
    {
        var write = new SetCommand(Bytes(Alice), default);
        Hold(Set(Alice, Bob));
        Assert.True(cluster.Apply(First, write).IsHeld);

        var outcomes = cluster.Run(Set(Alice, Bob), write);

        Assert.InRange(outcomes[1].Revision, 1, outcomes[0].Revision - 1);
        Assert.Equal(3, cluster.Groups[First].Get(Alice)?.Version);
    }

    [Fact]
    public void A_retry_applies_once_in_the_same_round_in_a_later_round_and_after_the_keys_have_come_together()
    {
        var transfer = Set(Alice, Bob) with { IdempotencyKey = Bytes("once"), IsKeptInBrief = true };
        WriteOutcome[] outcomes = [.. cluster.Run(transfer, transfer), .. cluster.Run(transfer)];
        cluster.Groups.Want(LayoutPlanner.Unspread(cluster.Table.Layout.Rules, ""));
        cluster.Groups.Settle();

        Assert.Equal(Enumerable.Repeat(cluster.Apply("", transfer).Revision, 3), outcomes.Select(outcome => outcome.Revision));
        Assert.Equal(2, cluster.Changes.Count);
    }

    [Fact]
    public void Late_copies_of_all_commands_of_a_round_change_nothing()
    {
        cluster.Run(Set(Alice, Bob));
        cluster.Applied.ToList().ForEach(one => cluster.Apply(one.Group, one.Command));

        Assert.Equal(2, cluster.Changes.Count);
        Assert.All(cluster.Groups.Groups, group => Assert.Null(group.Machine.Rounds.Hold));
    }

    [Fact]
    public void A_dead_part_delays_only_one_round_and_its_requests_name_it()
    {
        cluster.Dead = Second;
        var outcomes = cluster.Run(Set(Alice, Bob), Set(Alice, Carol));
        var before = cluster.Now;

        Assert.Contains(Second, outcomes[0].Error!.Message, StringComparison.Ordinal);
        Assert.Null(outcomes[1].Error ?? cluster.Run(Set(Alice, Carol))[0].Error);
        Assert.Equal(before, cluster.Now);
        Assert.Equal(Second, Assert.Single(cluster.Statistics.SilentGroups));

        cluster.Dead = null;
        Assert.Null(cluster.Run(Set(Alice, Bob))[0].Error);
    }

    [Theory]
    [InlineData(Second)]
    [InlineData("")]
    public void A_full_group_refuses_only_the_request_that_adds_data(string group)
    {
        cluster.Run(Set(Alice, Carol));
        cluster.Full = group;

        var outcomes = cluster.Run(Set(Alice, Bob, "main"), Transaction.Of(TransactionStep.DeletePrefix(Bytes("s/"))));

        Assert.Equal((KevaError.StoreFull, 2), (outcomes[0].Error!.Error, outcomes[1].Transaction!.Deleted));
        Assert.Empty(cluster.Groups.Records);
    }

    [Fact]
    public void Only_the_values_that_a_transaction_reads_count_towards_the_limit()
    {
        cluster.Apply(First, new SetCommand(Bytes(Alice), new byte[RoundCluster.MaxBytes * 3 / 4]));
        cluster.Apply(Second, new SetCommand(Bytes(Bob), new byte[RoundCluster.MaxBytes * 3 / 4]));
        var one = Set(Carol) with { If = [Condition.Exists(Bytes(Bob))], Else = [TransactionStep.Get(Bytes(Alice))] };

        var outcomes = cluster.Run(one with { If = [Condition.ValueIs(Bytes(Bob), default)] }, one);

        Assert.Equal(RoundErrors.TooLarge(RoundCluster.MaxBytes), outcomes[0].Error);
        Assert.Null(outcomes[1].Error);
    }

    [Fact]
    public void A_hold_that_its_group_gives_up_can_no_longer_be_decided()
    {
        var outcomes = Hold(Set(Alice, Bob));
        var recovery = new HoldRecovery(cluster);
        var hold = cluster.Groups[First].Machine.Rounds.Hold!;
        recovery.Tick([(First, hold)], new Term(1));
        recovery.Tick([(First, hold)], new Term(2));
        cluster.Deliver(2);
        Assert.Null(cluster.Groups[First].Machine.Rounds.Hold);

        cluster.Run();
        Assert.True(outcomes[0].Error?.IsWrongGroup);
        Assert.Empty(cluster.Changes);
    }

    [Fact]
    public void A_hold_from_before_a_recovery_is_reported_as_in_doubt()
    {
        Hold(Set(Alice, Bob));

        var result = cluster.Apply(First, new RoundCommand.Resolve(new RoundCounter(100, RecoveredAt: 100), null).ToTransaction());

        Assert.Equal(Bytes(Alice), Assert.Single(result.Transaction!.InDoubt!.UserKeys).ToArray());
    }

    [Fact]
    public void A_held_key_expires_only_when_the_next_round_prepares_it()
    {
        var count = new Transaction([], [TransactionStep.Increment(Bytes(Alice), 1) with { TimeToLive = 10 }, .. Set(Bob).Then], []);
        cluster.Run(count);
        var held = Hold(count);
        cluster.Now += TimeSpan.FromMilliseconds(20);
        cluster.Apply(First, default(EndDueCommand));
        Assert.NotNull(cluster.Groups[First].Get(Alice));

        var next = cluster.Run(count);
        Assert.Equal((2, 1), (held[0].Transaction!.Steps[0].Version, next[0].Transaction!.Steps[0].Version));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(7)]
    public void The_keys_and_locks_of_a_session_end_at_one_revision_even_after_a_move(int parts)
    {
        Bind(Alice, Bob, Carol, "main");
        cluster.Apply("", Transaction.Of(TransactionStep.Join(SystemKeys.Queue("lock"u8), Session)));
        cluster.Groups.Spread(parts);
        cluster.Groups.Settle();
        cluster.Changes.Clear();
        Assert.Equal(TransactionRefusal.Held, cluster.Apply("", EndSession).Transaction!.Refusal);

        var revision = cluster.Run(EndSession)[0].Revision;

        Assert.Equal(Enumerable.Repeat((KeyChangeKind.Ended, revision), 5), cluster.Changes.Select(one => (one.Kind, one.Revision)));
        Assert.Empty(cluster.Main.SessionGroups);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_overdue_session_ends_in_a_round_unless_it_is_renewed_first(bool isRenewed)
    {
        Bind(Alice);
        cluster.Now += TimeSpan.FromMinutes(1);
        var time = cluster.Apply("", default(EndDueCommand)).Time;
        cluster.Coordinator.Expire(Assert.Single(cluster.Groups[""].Machine.OverdueSessionsAt(time, limit: 10)));
        if (isRenewed)
        {
            cluster.Apply("", Transaction.Of(TransactionStep.Touch(SystemKeys.Session(Session), 0)));
        }

        cluster.Run();
        Assert.Equal(isRenewed ? (1, 1) : (0, 0), (cluster.Groups[""].Machine.SessionCount, cluster.Groups.Records.Length));
    }

    [Fact]
    public void A_session_ends_without_a_dead_part_which_deletes_its_keys_later()
    {
        Bind(Alice, Bob);
        cluster.Dead = Second;
        Assert.Null(cluster.Run(EndSession)[0].Error);
        Assert.Single(cluster.Groups.Records);

        var orphans = new Keva.Node.Group.State.OrphanScan().Next(cluster.Groups[Second].Machine, cluster.Main);
        cluster.Apply(Second, new RoundCommand.Sweep(orphans.Sessions).ToTransaction());
        Assert.Empty(cluster.Groups.Records);
    }

    [Fact]
    public void A_loaded_checkpoint_still_holds_the_keys_of_an_ending_session()
    {
        Bind(Alice, Bob);
        Hold(EndSession);
        var state = cluster.Groups[First].Machine;
        var loader = new StateMachineLoader(state.Describe());
        Assert.All(state.From(default), record => Assert.True(loader.Add(record.View)));

        Assert.True(new StoreReplica(loader.Complete().StateMachine!).Set(Alice, "mine").IsHeld);
    }

    private static string Describe(KeyValueRecord record) =>
        record.IsNone ? "none" : $"{Encoding.UTF8.GetString(record.KeySpan)}={Encoding.UTF8.GetString(record.Value.Span)}@{record.Version}";

    private static (TransactionRefusal Refusal, bool Succeeded, int Deleted, string Steps) Describe(
        Transaction request, TransactionResult result)
    {
        var steps = result.Succeeded ? request.Then : request.Else;
        var shown = result.Steps.Select((record, i) =>
            steps[i].Kind == StepKind.Delete && steps.Length > 1 && !record.IsNone ? "deleted" : Describe(record));
        return (result.Refusal, result.Succeeded, result.Deleted, string.Join(' ', shown));
    }

    private static Transaction RandomTransaction(Random random)
    {
        var hasCounters = random.Next(4) > 0;
        Condition[] conditions = [Condition.Exists(Key()), Condition.ValueIs(Key(), Value()), Condition.RevisionIs(Key(), 0)];
        return new Transaction([.. random.GetItems(conditions, random.Next(2))], [.. Steps()], [.. Steps()]);

        byte[] Key() => Bytes($"s{"///m"[random.Next(4)]}{"abcd"[random.Next(4)]}{"abcd"[random.Next(4)]}");

        byte[] Value() => [(byte)"123x"[random.Next(4)]];

        IEnumerable<TransactionStep> Steps() => Enumerable.Range(0, random.Next(1, 5)).Select(_ => random.Next(7) switch
        {
            0 => TransactionStep.Delete(Key()),
            1 => TransactionStep.Get(Key()),
            2 when hasCounters => TransactionStep.Increment(Key(), 1),
            2 => TransactionStep.DeletePrefix(Key().AsMemory(0, random.Next(1, 5))),
            _ => TransactionStep.Set(Key(), Value()),
        });
    }

    /// <summary>Stops when two parts have prepared the transaction.</summary>
    private WriteOutcome[] Hold(Transaction transaction)
    {
        var outcomes = cluster.Submit(transaction);
        cluster.Deliver(2);
        return outcomes;
    }

    private void Bind(params string[] keys)
    {
        cluster.Apply("", Transaction.Of(SessionService.CreateStep(Session, milliseconds: 10_000)));
        Assert.Null(cluster.Run(new Transaction([], [.. Set(keys).Then.Select(step => step with { Session = Session })], []))[0].Error);
    }
}
