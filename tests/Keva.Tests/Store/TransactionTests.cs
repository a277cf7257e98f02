using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Tests.Store;

public sealed class TransactionTests
{
    private readonly StoreReplica replica = new();

    private static byte[] Bytes(string text) => System.Text.Encoding.UTF8.GetBytes(text);

    private static string? Text(KeyValueRecord record) => record.IsNone ? null : System.Text.Encoding.UTF8.GetString(record.Value.Span);

    private ApplyResult Apply(Transaction transaction) => replica.Apply(transaction.Encode(new ProposalOrigin(1, 1)));

    private string? this[string key] => replica.Machine.TryGet(Bytes(key), out var record) ? Text(record) : null;

    [Fact]
    public void A_transaction_takes_one_revision_and_reads_its_own_writes()
    {
        replica.Set(Bytes("a"), Bytes("old"));

        var result = Apply(new Transaction(
            [],
            [
                TransactionStep.Set(Bytes("a"), Bytes("new")), TransactionStep.Get(Bytes("a")),
                TransactionStep.Set(Bytes("b"), Bytes("1")), TransactionStep.Delete(Bytes("a")), TransactionStep.Get(Bytes("a")),
            ],
            []));

        Assert.Equal(2, result.Revision);
        Assert.True(result.Transaction!.Succeeded);
        Assert.Equal(["new", "new", "1", "new", null], result.Transaction.Steps.Select(Text));
        Assert.Equal(2, result.Transaction.Steps[2].ModRevision);
        Assert.Null(this["a"]);
        Assert.Equal("1", this["b"]);
        replica.Machine.CheckInvariants();
    }

    [Fact]
    public void A_prefix_deletion_takes_one_revision()
    {
        foreach (var key in (string[])["a", "b/", "b/1", "b/2/x", "b0", "c"])
        {
            replica.Set(key, "1");
        }

        var result = Apply(new Transaction([], [TransactionStep.DeletePrefix(Bytes("b/"))], []));
        var again = Apply(new Transaction([], [TransactionStep.DeletePrefix(Bytes("b/"))], []));

        Assert.Equal((7, 3), (result.Revision, result.Transaction!.Deleted));
        Assert.Equal((7, 0), (again.Revision, again.Transaction!.Deleted));
        Assert.Equal(
            ["a", "b0", "c"], replica.Machine.From(default).Select(record => System.Text.Encoding.UTF8.GetString(record.Key.Span)));
        replica.Machine.CheckInvariants();
    }

    [Fact]
    public void A_transaction_without_changes_takes_no_revision()
    {
        replica.Set(Bytes("a"), Bytes("1"));

        var result = Apply(new Transaction([], [TransactionStep.Get(Bytes("a")), TransactionStep.Delete(Bytes("b"))], []));

        Assert.Equal(1, result.Revision);
        Assert.Equal(["1", null], result.Transaction!.Steps.Select(Text));
    }

    [Theory]
    [InlineData("a", ConditionKind.RevisionIs, 1, "", true)]
    [InlineData("a", ConditionKind.RevisionIs, 2, "", false)]
    [InlineData("a", ConditionKind.RevisionIs, 0, "", false)]
    [InlineData("b", ConditionKind.RevisionIs, 0, "", true)]
    [InlineData("a", ConditionKind.Exists, 0, "", true)]
    [InlineData("b", ConditionKind.Exists, 0, "", false)]
    [InlineData("a", ConditionKind.ValueIs, 0, "1", true)]
    [InlineData("a", ConditionKind.ValueIs, 0, "2", false)]
    [InlineData("b", ConditionKind.ValueIs, 0, "", false)]
    public void The_conditions_select_the_then_or_else_branch(string key, ConditionKind kind, long revision, string value, bool holds)
    {
        replica.Set(Bytes("a"), Bytes("1"));

        var result = Apply(new Transaction(
            [Condition.Exists(Bytes("a")), new Condition(kind, Bytes(key), revision, Bytes(value))],
            [TransactionStep.Set(Bytes("done"), Bytes("then"))],
            [TransactionStep.Set(Bytes("done"), Bytes("else"))]));

        Assert.Equal(holds, result.Transaction!.Succeeded);
        Assert.Equal(holds ? "then" : "else", this["done"]);
    }

    [Fact]
    public void A_transaction_encodes_to_the_golden_bytes_and_truncated_bytes_are_refused()
    {
        var transaction = new Transaction(
            [Condition.RevisionIs(Bytes("k"), 7), Condition.ValueIs(Bytes("k"), Bytes("v"))],
            [TransactionStep.Set(Bytes("k"), Bytes("w")) with { TimeToLive = 9, Session = 5 }],
            [TransactionStep.Delete(Bytes("k"))])
        {
            IdempotencyKey = Bytes("x"),
            Time = 3,
        };

        var payload = transaction.Encode(new ProposalOrigin(1, 2));

        Assert.Equal(
            "010000000000000002000000000000000104" + "0300000000000000" + "0100000078"
            + "0200" + "010700000000000000" + "010000006b" + "00000000" + "030000000000000000" + "010000006b" + "0100000076"
            + "0100" + "01" + "0900000000000000" + "05000000000000000000000000000000" + "010000006b" + "0100000077"
            + "0100" + "02" + "0000000000000000" + "00000000000000000000000000000000" + "010000006b" + "00000000",
            Convert.ToHexStringLower(payload));
        Assert.True(CommandCodec.IsWellFormed(payload));
        for (var length = 0; length < payload.Length; length++)
        {
            Assert.False(CommandCodec.IsWellFormed(payload.AsMemory(0, length)));
        }

        Assert.False(CommandCodec.IsWellFormed((byte[])[.. payload, 0]));
        Assert.Throws<ArgumentException>(() => new Transaction([], [TransactionStep.Get(default)], []).Encode(default));
    }

    [Fact]
    public void A_plain_transaction_keeps_its_original_encoding_and_can_be_applied()
    {
        var transaction = new Transaction(
            [Condition.RevisionIs(Bytes("k"), 0), Condition.ValueIs(Bytes("k"), Bytes("v"))],
            [TransactionStep.Delete(Bytes("k"))],
            [TransactionStep.Set(Bytes("k"), Bytes("w"))]);
        var payload = Convert.FromHexString(
            "010000000000000002000000000000000103"
            + "0200" + "010000000000000000" + "010000006b" + "00000000" + "030000000000000000" + "010000006b" + "0100000076"
            + "0100" + "02" + "010000006b" + "00000000"
            + "0100" + "01" + "010000006b" + "0100000077");

        Assert.Equal(payload, transaction.Encode(new ProposalOrigin(1, 2)));
        Assert.False(CommandCodec.DependsOnTime(payload));
        for (var length = 0; length < payload.Length; length++)
        {
            Assert.False(CommandCodec.IsWellFormed(payload.AsMemory(0, length)));
        }

        var state = new StateMachine();
        Assert.False(state.Apply(1, 1, payload).Transaction!.Succeeded);
        Assert.True(state.TryGet(Bytes("k"), out var record));
        Assert.Equal("w", Text(record));
    }
}
