using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Store.Commands;
using Keva.Store.Idempotency;

namespace Keva.Node.Services.Keys;

/// <summary>
/// Deletes a key for a client that does not get the deleted value. If the deletion has an idempotency key, the store would keep that value
/// in the idempotency record for ten minutes, and so the deletion would free no memory. The store keeps no values for a transaction of
/// several steps (<see cref="KeptAnswers"/>). So the deletion gets a second step that does nothing.
/// </summary>
internal static class DeleteWithoutValue
{
    /// <param name="deletion">A transaction whose only step, if its conditions hold, deletes a key.</param>
    public static async Task<WriteOutcome> RunAsync(IKeyStore store, Transaction deletion, WriteRouting routing)
    {
        var outcome = await store.TransactAsync(deletion with { Then = [deletion.Then[0], deletion.Then[0]] }, routing);

        // The store recognises a retry only in the form of its first attempt, which may be from before an upgrade.
        return outcome.Error is { Error: KevaError.IdempotencyKeyReused } ? await store.TransactAsync(deletion, routing) : outcome;
    }
}
