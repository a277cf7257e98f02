using Keva.Node.Contracts;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Node.Backups.Transfer;

/// <summary>Keeps the mover from beginning another slice while a backup opens its snapshots.</summary>
/// <param name="cluster">Group 0.</param>
internal sealed class MoveHold(IKeyStore cluster)
{
    // If the node dies, the move continues after this time.
    private const long Milliseconds = 2 * 60 * 1000;

    /// <summary>A failure does no harm: the backup notices if keys have moved, and a hold expires.</summary>
    public Task SetAsync(bool isHeld)
    {
        var key = SystemKeys.MoveHold(cluster.View.Self.Value);
        return cluster.TransactAsync(
            Transaction.Of(isHeld ? TransactionStep.Set(key, default) with { TimeToLive = Milliseconds } : TransactionStep.Delete(key)));
    }
}
