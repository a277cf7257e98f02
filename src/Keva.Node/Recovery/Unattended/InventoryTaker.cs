using Keva.Node.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Recovery.Repairs;

namespace Keva.Node.Recovery.Unattended;

/// <summary>Makes this node's <see cref="NodeInventory"/>.</summary>
internal sealed class InventoryTaker(ClusterViewHolder views, ReplicaInventory replicas)
{
    // A copy of group 0 is expensive, and its log does not change without a leader.
    private (long Term, long Index, GroupTable Table)? copied;

    public required InventoryExchange Exchange { get; init; }

    /// <inheritdoc cref="BackupSurvey.RunAsync"/>
    public required Func<IReadOnlyList<string>, Task<BackupFindings>> SurveyBackups { get; init; }

    /// <summary>Returns null if the node cannot describe all its replicas now.</summary>
    public async Task<NodeInventory?> TakeAsync(DesiredState desired, BackupFindings findings)
    {
        // A survivor that has just joined does not know yet to which groups its replicas belong.
        var hasLeader = !views.Current.Leader.IsNone;
        if (hasLeader && !views.WasReady)
        {
            return null;
        }

        var (described, _) = await replicas.DescribeAsync();
        if (described is null)
        {
            return null;
        }

        return new NodeInventory(described, desired)
        {
            Backup = findings.Newest?.Description,
            HasProblem = findings.Problem is not null,
            Table = !hasLeader && described.Groups[0].Replica is { } main ? await CopyTableAsync(main.Last.Term, main.Last.Index) : null,
        };
    }

    private async Task<GroupTable?> CopyTableAsync(long term, long index)
    {
        if (copied is { } known && known.Term == term && known.Index == index)
        {
            return known.Table;
        }

        var table = await replicas.CopyTableAsync();
        copied = table is null ? null : (term, index, table);
        return table;
    }
}
