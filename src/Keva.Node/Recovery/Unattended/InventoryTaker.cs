using Keva.Node.Configuration;
using Keva.Node.Recovery.Repairs;

namespace Keva.Node.Recovery.Unattended;

/// <summary>Makes this node's <see cref="NodeInventory"/>.</summary>
internal sealed class InventoryTaker(RecoverySetup setup)
{
    // A copy of group 0 is expensive, and its log does not change without a leader.
    private (long Term, long Index, GroupTable Table)? copied;

    /// <summary>Describes only group 0 and the backups, and so reads no replica from the disk.</summary>
    public NodeInventory Summarize(DesiredState desired, BackupFindings findings) => new(setup.Replicas.DescribeMainGroup(), desired)
    {
        HasLeader = !setup.Views.Current.Leader.IsNone,
        IsBlank = setup.Views.IsBlank,
        Saved = findings.Saved,
        Backup = findings.Newest?.Description,
        BackupFits = findings.Newest?.Fits == true,
        HasProblem = findings.Problem is not null,
    };

    /// <summary>Returns only a summary if the node cannot describe all its replicas now, or if gossip cannot carry them.</summary>
    public async Task<NodeInventory> TakeAsync(DesiredState desired, BackupFindings findings)
    {
        // A survivor that has just joined does not know yet to which groups its replicas belong.
        var isJoining = !setup.Views.Current.Leader.IsNone && !setup.Views.WasReady;
        var replicas = isJoining ? null : (await setup.Replicas.DescribeAsync()).Replicas;
        var summary = Summarize(desired, findings);
        if (replicas is null)
        {
            return summary;
        }

        var complete = summary with { Replicas = replicas, IsComplete = true };
        if (complete is { HasLeader: false, Log.Last: var last })
        {
            if (await CopyTableAsync(last.Term, last.Index) is not { } table)
            {
                return summary;
            }

            complete = complete with { Table = table };
        }

        return InventoryExchange.CanCarry(complete) ? complete : summary;
    }

    private async Task<GroupTable?> CopyTableAsync(long term, long index)
    {
        if (copied is { } known && known.Term == term && known.Index == index)
        {
            return known.Table;
        }

        var table = await setup.Replicas.CopyTableAsync();
        copied = table is null ? null : (term, index, table);
        return table;
    }
}
