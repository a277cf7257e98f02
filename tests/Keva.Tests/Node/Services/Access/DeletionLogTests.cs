using System.Text;
using Keva.Node.Base.Text;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Services.Access;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Ranges;
using Microsoft.Extensions.Logging;

namespace Keva.Tests.Node.Services.Access;

public sealed class DeletionLogTests
{
    private static readonly Transaction Branches = new(
        [], [TransactionStep.DeletePrefix(Bytes("a/")), TransactionStep.Delete(Bytes("b"))], [TransactionStep.DeletePrefix(Bytes("c/"))]);

    private static readonly RangeTransaction Nested = new(
        [], [Delete("k", "k\0"), new RangeStep.Nested(new([], [Delete("a/", "a0")], [Delete("c", "x")]))], []);

    private readonly LineLogger logger = new();

    private DeletionLog Log => new(logger);

    [Fact]
    public async Task A_line_names_only_the_branch_that_ran_and_counts_no_single_keys()
    {
        var state = new StateMachine();
        var writes = "a/1 a/2 b c/1".Split(' ').Select(key => TransactionStep.Set(Bytes(key), default));
        state.Apply(1, 1, new Transaction([], [.. writes], []).Encode(default));
        var outcome = new WriteOutcome { Revision = 2, Transaction = state.Apply(2, 1, Branches.Encode(default)).Transaction };
        var ranges = new RangeResult(true, [new([], Count: 1), new([], Nested: new RangeResult(false, [new([], Count: 5)]))]);

        await Log.ObserveAsync(Branches, "app", Task.FromResult(outcome));
        await Log.ObserveAsync(Nested, Task.FromResult(new RangeOutcome(null, ranges, Revision: 3)));
        await Log.ObserveAsync(Nested, Task.FromResult(new RangeOutcome(null, new RangeResult(false, []))));

        Assert.Equal(
            [
                "2 keys with the prefix 'a/' were deleted by app, at revision 2",
                "5 keys from 'c' up to 'x' were deleted by somebody without a token, at revision 3",
            ],
            logger.Lines);
    }

    [Fact]
    public async Task A_deletion_that_has_reached_only_some_groups_logs_its_count()
    {
        var partial = new WriteOutcome(new KevaFailure(KevaError.OutcomeUnknown, ""), 9, false, default)
        {
            Transaction = new TransactionResult(true, [default], Deleted: 4),
        };

        await Log.ObserveAsync(Transaction.Of(Branches.Then[0]), "app", Task.FromResult(partial));

        Assert.Equal(("4 keys with the prefix 'a/' were deleted by app, at revision 9", 2), (logger.Lines[0], logger.Lines.Count));
    }

    [Theory]
    [InlineData(KevaError.OutcomeUnknown, 2)]
    [InlineData(KevaError.Busy, 0)]
    public async Task An_unknown_outcome_names_all_branches_and_a_refusal_leaves_no_line(KevaError error, int lines)
    {
        var failure = new KevaFailure(error, "");

        await Log.ObserveAsync(Branches, "app", Task.FromResult(new WriteOutcome { Error = failure }));
        await Log.ObserveAsync(Nested with { Caller = "app" }, Task.FromResult(new RangeOutcome(failure)));

        Assert.Equal(lines, logger.Lines.Count);
        Assert.All(logger.Lines, line => Assert.Matches("'a/' or .*'c.* may have been deleted by app", line));
    }

    [Fact]
    public void Other_writes_allocate_nothing()
    {
        var log = Log;
        var (transaction, write) = (Transaction.Of(TransactionStep.Delete(Bytes("k"))), Task.FromResult(default(WriteOutcome)));
        var (ranges, rangeWrite) = (RangeTransaction.Of(Delete("k", "k\0")), Task.FromResult(new RangeOutcome(null)));
        bool PassesThrough() =>
            log.ObserveAsync(transaction, caller: null, write) == write && log.ObserveAsync(ranges, rangeWrite) == rangeWrite;
        Assert.True(PassesThrough());

        var before = GC.GetAllocatedBytesForCurrentThread();
        _ = PassesThrough();

        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
    }

    [Fact]
    public void A_prefix_can_neither_forge_a_line_nor_make_it_long()
    {
        Assert.Equal(@"'é\x27\x0a\x5c\xe2\x80\xae\xff'", PrintableText.Quote([.. Bytes("é'\n\\\u202e"), 0xff]));
        Assert.Equal($"'{new string('a', 256)}'…", PrintableText.Quote(Bytes(new string('a', 4096))));
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static RangeStep.Delete Delete(string start, string end) => new(new KeyInterval(Bytes(start), Bytes(end)));

    private sealed class LineLogger : ILogger
    {
        public List<string> Lines { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Lines.Add(formatter(state, exception));
    }
}
