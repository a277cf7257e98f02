using Keva.Client;
using Keva.Client.Requests.Writes;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Group.Requests;
using Keva.Node.Routing;
using Keva.Store;
using Keva.Store.Batches;
using Keva.Store.Commands;
using Keva.Tests.Node.Group.Capacity;

namespace Keva.Tests.Node.Routing;

/// <summary>A batch sets two keys of 4 KB.</summary>
public sealed class BatchRouterTests
{
    private readonly FilledStore store = new();
    private readonly WriteBatch batch = WriteBatchCodec.Decode(EntryFormat.Write([Set("a"), Set("b")]))! with
    {
        IdempotencyKey = "once"u8.ToArray(),
        Author = "",
    };

    private bool isDiskFull;
    private int loggedBytes;

    private WriteBatch Skipped => batch with { Skipped = UInt128.MaxValue };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_batch_whose_calls_are_all_skipped_logs_no_values_and_keeps_a_late_copy_from_running(bool isFull)
    {
        isDiskFull = isFull;

        Assert.Equal(0, CountRun(await RunAsync(Skipped)));
        Assert.InRange(loggedBytes, 1, 200);

        isDiskFull = false;
        Assert.Equal(KevaError.BadRequest, (await RunAsync(batch)).Error?.Error);
        Assert.Empty(store.Keys);
    }

    [Fact]
    public async Task On_a_full_disk_a_batch_gets_a_lasting_refusal_and_logs_no_values()
    {
        isDiskFull = true;

        Assert.Equal(KevaError.BadRequest, (await RunAsync(batch)).Error?.Error);
        Assert.Equal(KevaError.BadRequest, (await RunAsync(batch with { Skipped = 1 })).Error?.Error);
        Assert.Equal(0, CountRun(await RunAsync(Skipped)));
        Assert.InRange(loggedBytes, 1, 600);
    }

    [Fact]
    public async Task A_retry_on_a_full_disk_gets_the_answer_of_the_attempt_that_has_run()
    {
        await RunAsync(batch);
        isDiskFull = true;

        Assert.Equal(2, CountRun(await RunAsync(batch)));
        Assert.Equal(2, CountRun(await RunAsync(Skipped)));
    }

    private static KevaTransaction Set(string key) => new() { Then = [KevaCommand.Set(key, new byte[4000])] };

    private static int CountRun(WriteOutcome outcome) => BatchAnswer.CountRun(outcome.Transaction!.Steps[0].Value.Span, calls: 2);

    private Task<WriteOutcome> RunAsync(WriteBatch one) =>
        new BatchRouter(one, new WriteRequest(one), request => Task.FromResult(Write(request.Command))).RunAsync();

    private WriteOutcome Write(ICommand command)
    {
        var payload = command.Encode(default);
        if (isDiskFull && Growth.SetsKeys(payload))
        {
            return WriteOutcome.Failed(new KevaFailure(KevaError.DiskFull, "full"));
        }

        loggedBytes += payload.Length;
        var result = store.State.Apply(store.State.AppliedIndex + 1, 1, CommandCodec.WithTime(payload, FilledStore.Now), []);
        return new WriteOutcome(TransactionRefusals.FailureOfCommand(result), result.Revision, false, default)
        {
            Transaction = result.Transaction,
        };
    }
}
