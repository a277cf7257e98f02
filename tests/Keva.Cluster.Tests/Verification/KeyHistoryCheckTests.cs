using Keva.Cli.Commands.Verification;
using Keva.Linearizability;
using Keva.Tests;

namespace Keva.Cluster.Tests.Verification;

/// <summary>The history of a key shows whether a write was lost or a read was wrong.</summary>
[Trait(Tier.Name, Tier.Quick)]
public sealed class KeyHistoryCheckTests
{
    private const string Key = "k";

    [Fact]
    public void A_linearizable_history_passes() =>
        Assert.Equal(
            new KeyResult(Verdict.Ok),
            KeyHistoryCheck.Check([Set(1, 0, 1), Set(2, 2, 3), Read("a", 2, 4, 5)], [Read("a", 2, 6, 7), Read("b", 2, 6, 7)]));

    [Fact]
    public void A_stale_read_on_one_node_breaks_linearizability_but_is_not_a_lost_write()
    {
        var result = KeyHistoryCheck.Check(
            [Set(1, 0, 1), Set(2, 2, 3), Read("b", 1, 4, 5), Read("b", 1, 6, 7)], [Read("a", 2, 8, 9), Read("b", 2, 8, 9)]);

        Assert.Equal(Guarantee.Linearizability, result.Violated);
        Assert.Equal("b", result.Violation!.Offender.Note);
    }

    [Fact]
    public void A_write_missing_from_all_final_reads_counts_as_lost() =>
        Assert.Equal(
            Guarantee.AcknowledgedWrites,
            KeyHistoryCheck.Check([Set(1, 0, 1), Set(2, 2, 3)], [Read("a", 1, 4, 5), Read("b", 1, 4, 5)]).Violated);

    [Fact]
    public void A_write_that_was_read_and_later_vanishes_counts_as_lost() =>
        Assert.Equal(
            Guarantee.AcknowledgedWrites, KeyHistoryCheck.Check([Set(1, 0, 1), Read("a", 1, 2, 3)], [Read("a", null, 4, 5)]).Violated);

    [Fact]
    public void A_write_missing_on_two_nodes_counts_as_lost_even_if_later_overwritten() =>
        Assert.Equal(
            Guarantee.AcknowledgedWrites,
            KeyHistoryCheck.Check(
                [Set(1, 0, 1), Set(2, 2, 3), Read("a", 1, 4, 5), Read("b", 1, 4, 5), Set(3, 6, 7)],
                [Read("a", 3, 8, 9), Read("b", 3, 8, 9)]).Violated);

    [Fact]
    public void A_write_without_an_answer_may_be_missing() =>
        Assert.Equal(Verdict.Ok, KeyHistoryCheck.Check([Set(1, 0, 1), Set(2, 2, null)], [Read("a", 1, 4, 5)]).Verdict);

    /// <summary>
    /// Most requests overlap, and most writes have no answer, as in an outage. The search must not take exponential time.
    /// </summary>
    [Fact]
    public void An_outage_leaves_no_key_undecided()
    {
        for (var seed = 1; seed <= 100; seed++)
        {
            var random = new Random(seed);
            var history = HistoryOfOutage(random);
            Operation[] last = [Read("a", ValueAtTheEnd(history), 100_000, 100_001)];
            Operation[] operations = [.. history.Select(step => step.Operation)];
            Assert.Equal(Verdict.Ok, KeyHistoryCheck.Check(operations, last).Verdict);

            var reads = operations.Where(operation => operation is { Kind: OperationKind.Read, Value: not null }).ToArray();
            var wrong = reads.Length > 0 ? reads[random.Next(reads.Length)] : null;
            var old = operations.First(operation => operation.Kind == OperationKind.Set).Value;
            Assert.NotEqual(
                Verdict.Undecided,
                KeyHistoryCheck.Check([.. operations.Select(each => each == wrong ? each with { Value = old } : each)], last).Verdict);
        }
    }

    /// <summary>
    /// Carries out 100 requests on one copy of the data. Each takes effect at some moment between its beginning and its end, or never.
    /// </summary>
    private static List<(Operation Operation, long? Moment)> HistoryOfOutage(Random random)
    {
        var asked = Enumerable.Range(1, 100).Select(number =>
        {
            var kind = random.Next(20) switch { < 6 => OperationKind.Read, < 16 => OperationKind.Set, _ => OperationKind.Delete };
            long invoked = 10 * number;
            long? completed = kind == OperationKind.Read || random.Next(3) == 0 ? invoked + random.Next(1, 400) : null;
            long? moment = completed is { } end ? random.NextInt64(invoked, end + 1)
                : random.Next(2) == 0 ? random.NextInt64(invoked, 5_000)
                : null;
            return (
                Operation: new Operation
                {
                    Client = number,
                    Key = Key,
                    Kind = kind,
                    Note = "a",
                    Value = kind == OperationKind.Set ? number : null,
                    Invoked = invoked,
                    Completed = completed,
                },
                Moment: moment);
        });
        var history = new List<(Operation Operation, long? Moment)>();
        long? value = null;
        foreach (var (operation, moment) in asked.OrderBy(step => step.Moment ?? long.MaxValue).ToArray())
        {
            history.Add((operation.Kind switch
            {
                OperationKind.Read => operation with { Value = value },
                OperationKind.Delete when operation.IsOutcomeKnown => operation with { Existed = value is not null },
                _ => operation,
            }, moment));
            value = moment is null || operation.Kind == OperationKind.Read ? value : operation.Value;
        }

        return history;
    }

    private static long? ValueAtTheEnd(List<(Operation Operation, long? Moment)> history) =>
        history.Last(step => step.Moment is not null && step.Operation.IsWrite).Operation.Value;

    private static Operation Set(long value, long invoked, long? completed) =>
        Operation.Set(1, Key, value, invoked, completed) with { Note = "a" };

    private static Operation Read(string node, long? value, long invoked, long completed) =>
        Operation.Read(2, Key, value, invoked, completed) with { Note = node };
}
