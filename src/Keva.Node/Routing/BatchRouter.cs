using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Store.Batches;
using Keva.Store.Idempotency;

namespace Keva.Node.Routing;

/// <summary>
/// Sends a <see cref="WriteBatch"/> to its group. A batch that will not run enters the log only as a small refusal under its idempotency
/// key. That refusal returns the answer of an earlier attempt, or else keeps all later copies from running.
/// </summary>
/// <param name="send">Sends a transaction to the group of the batch's first key.</param>
internal sealed class BatchRouter(WriteBatch batch, WriteRequest request, Func<WriteRequest, Task<WriteOutcome>> send)
{
    private static readonly KevaFailure NoBatches = new(
        KevaError.BadRequest,
        "While the disks are full, the cluster takes no batch; nothing was done. Send the calls to /v1/storage/batch.");

    public async Task<WriteOutcome> RunAsync()
    {
        if (!batch.WantedCalls.Any())
        {
            var refusal = await RefuseAsync();
            return IsRefused(refusal) ? NothingRan(refusal) : refusal;
        }

        var outcome = await send(request with { Command = batch.ToTransaction() });
        if (outcome.Error?.Error != KevaError.DiskFull)
        {
            return outcome;
        }

        // After a lasting error, a client sends no batches for a while. Each of its calls then gets its own answer: deletions pass, and
        // sets are refused without a log entry. Otherwise each batch would take a bit of the disks' reserve.
        var refused = await RefuseAsync();
        return IsRefused(refused) ? WriteOutcome.Failed(NoBatches) : refused;
    }

    private static bool IsRefused(WriteOutcome outcome) => outcome.Error?.Error == KevaError.BadRequest;

    private Task<WriteOutcome> RefuseAsync() => send(request with { Command = KeptAnswers.RefusalOf(batch.ToTransaction()) });

    private WriteOutcome NothingRan(WriteOutcome refusal) => refusal with
    {
        Error = null,
        Transaction = new BatchAnswer(batch.Calls.Length).ToResult(batch.FirstKey),
    };
}
