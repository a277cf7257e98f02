using System.Text;
using Keva.Node.Gateway;
using Keva.Node.Services.Keys;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Tests.Node.Services;

/// <summary>What enters the log for a transaction with <c>ttl=keep</c>, and what the client gets. The key "present" exists.</summary>
public sealed class KeptLifetimesTests
{
    private static readonly Condition Holds = Condition.Exists(Bytes("present"));
    private static readonly Condition Fails = Condition.Exists(Bytes("never"));

    private Transaction? logged;

    [Fact]
    public void A_transaction_that_ensures_the_key_enters_the_log_as_it_is()
    {
        var key = Bytes("a");
        Transaction[] transactions =
        [
            new([Condition.Exists(key)], [Keep("a")], [Set("a")]),
            new([Condition.RevisionIs(key, 7)], [Keep("a")], []),
            new([Condition.ValueIs(key, Bytes("1"))], [Keep("a")], []),
            new([Condition.RevisionIs(key, 0)], [Set("a")], [Keep("a")]),
            new([Condition.Compare(key, CompareTarget.Version, CompareOperator.Greater, 0)], [Keep("a")], [Set("a")]),
            new([Condition.Compare(key, CompareTarget.Value, CompareOperator.NotEqual, 0, Bytes("x"))], [Keep("a")], [Set("a")]),
            new([Condition.Compare(key, CompareTarget.Version, CompareOperator.Equal, 0)], [Set("a")], [Keep("a")]),
            new([], [Set("a"), Keep("a")], []),
            new([], [TransactionStep.Increment(key, 1), Keep("a")], []),
            new([], [Set("b")], [Keep("a")]),
        ];

        Assert.DoesNotContain(transactions, KeptLifetimes.MayCreateKey);
    }

    [Fact]
    public async Task A_missing_key_fails_the_whole_transaction()
    {
        Transaction[] transactions =
        [
            new([], [Set("b"), Keep("present"), Keep("a")], [Set("c")]),
            new([Holds], [Keep("a")], []),
            new([Holds], [Keep("a")], [TransactionStep.Get(Bytes("present"))]),
            new([Condition.RevisionIs(Bytes("a"), 0)], [Keep("a")], [TransactionStep.Get(Bytes("a"))]),
        ];

        foreach (var transaction in transactions)
        {
            Assert.Equal(KevaError.NotFound, (await RunAsync(transaction)).Error?.Error);
            Assert.All(logged!.Else, step => Assert.Equal(StepKind.Get, step.Kind));
        }
    }

    [Fact]
    public async Task If_the_clients_own_condition_fails_the_client_gets_only_its_own_results()
    {
        var outcome = await RunAsync(new Transaction([Fails], [Keep("present")], [TransactionStep.Get(Bytes("b"))]));

        Assert.True(outcome is { Error: null, Transaction: { Succeeded: false, Steps: [{ IsNone: true }] } });
    }

    [Fact]
    public async Task A_transaction_that_no_further_condition_makes_safe_never_enters_the_log()
    {
        Transaction[] transactions =
        [
            new([Holds], [Keep("a")], [Set("b")]),
            new([Fails], [Set("b")], [Keep("a")]),
            new([Holds], [TransactionStep.Delete(Bytes("present")), Keep("present")], []),
            new([], [TransactionStep.DeletePrefix(Bytes("pre")), Keep("present")], []),
        ];

        foreach (var transaction in transactions)
        {
            Assert.Equal(KevaError.BadRequest, (await RunAsync(transaction)).Error?.Error);
        }

        Assert.Null(logged);
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static TransactionStep Set(string key) => TransactionStep.Set(Bytes(key), Bytes("1"));

    private static TransactionStep Keep(string key) => Set(key) with { KeepsLifetime = true };

    private static KeyValueRecord RecordOf(ReadOnlyMemory<byte> key) =>
        key.Span.SequenceEqual("present"u8) ? KeyValueRecord.Create(new RecordView(key.Span, "1"u8, 1, 1, 1)) : default;

    private Task<WriteOutcome> RunAsync(Transaction transaction)
    {
        Assert.True(KeptLifetimes.MayCreateKey(transaction));
        return KeptLifetimes.RunAsync(transaction, guarded =>
        {
            Assert.False(KeptLifetimes.MayCreateKey(guarded));
            logged = guarded;
            var succeeded = guarded.If.All(condition => ConditionEvaluator.Holds(condition, RecordOf(condition.Key)));
            var steps = succeeded ? guarded.Then : guarded.Else;
            var result = new TransactionResult(succeeded, [.. steps.Select(step => RecordOf(step.Key))], 0);
            return Task.FromResult(new WriteOutcome { Transaction = result });
        });
    }
}
