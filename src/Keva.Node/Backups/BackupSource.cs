using Keva.Journal.Checkpoints;
using Keva.Node.Gateway;

namespace Keva.Node.Backups;

/// <summary>Either a snapshot of the store at one revision, or the reason why there is none.</summary>
internal readonly record struct BackupOpening(ICheckpointSnapshot? Snapshot, KevaFailure? Failure)
{
    /// <summary>The spaces of the cluster; null if it has none.</summary>
    public IReadOnlyList<BackupSpace>? Spaces { get; init; }
}

/// <summary>What a backup needs to know about one Raft group.</summary>
/// <param name="Prefix">The prefix of the group's keys; empty for group 0.</param>
/// <param name="OpenAsync">Opens a snapshot that has all writes that the group acknowledged before the call.</param>
internal sealed record BackupGroup(ReadOnlyMemory<byte> Prefix, Func<CancellationToken, Task<BackupOpening>> OpenAsync)
{
    public uint Number { get; init; }

    /// <summary>Whether the group is known to have no majority, so that opening a snapshot would only run into a timeout.</summary>
    public bool IsStopped { get; init; }
}

/// <summary>
/// Opens a snapshot that contains all writes that the cluster has acknowledged. Writes continue meanwhile, and do not change the snapshot.
/// If the cluster has several Raft groups, each group's data is captured at a different moment.
/// </summary>
/// <param name="service">Answers linearizable reads.</param>
/// <param name="groups">
/// The cluster's Raft groups, group 0 first, the others in the order of their prefixes. Empty before the node is part of a cluster.
/// </param>
internal sealed class BackupSource(IKeyValueService service, Func<IReadOnlyList<BackupGroup>> groups)
{
    /// <summary>
    /// A key of Raft group 0, outside of all spaces (key prefixes with a Raft group of their own). The key need not exist.
    /// </summary>
    public static readonly ReadOnlyMemory<byte> AnyKey = "keva"u8.ToArray();

    public static readonly KevaFailure NoData = new(KevaError.Joining, "This node has no data yet; ask another node.");

    /// <param name="skipsUnavailable">Whether to leave out the spaces that do not serve, instead of failing.</param>
    /// <param name="cancellation">Cancels the opening.</param>
    public async Task<BackupOpening> OpenAsync(bool skipsUnavailable, CancellationToken cancellation)
    {
        // A node that lags behind may not know all spaces yet. After this linearizable read, it knows every space in which a write was
        // acknowledged.
        if ((await service.GetAsync(AnyKey)).Error is { } failure)
        {
            return new BackupOpening(null, failure);
        }

        var opened = new List<(ReadOnlyMemory<byte> Prefix, ICheckpointSnapshot Snapshot)>();
        var spaces = new List<BackupSpace>();
        try
        {
            foreach (var group in groups())
            {
                var isOptional = skipsUnavailable && !group.Prefix.IsEmpty;
                var opening = isOptional && group.IsStopped ? default : await group.OpenAsync(cancellation);
                if (opening.Snapshot is { } snapshot)
                {
                    opened.Add((group.Prefix, snapshot));
                }
                else if (!isOptional)
                {
                    return opening;
                }

                if (!group.Prefix.IsEmpty)
                {
                    spaces.Add(BackupSpace.Of(group.Prefix, group.Number, opening.Snapshot?.Metadata.Applied));
                }
            }

            var whole = opened.Count switch
            {
                0 => null,
                1 => opened[0].Snapshot,
                _ => new SnapshotWithSpaces(opened[0].Snapshot, opened[1..]),
            };
            opened.Clear();
            return new BackupOpening(whole, whole is null ? NoData : null) { Spaces = spaces.Count > 0 ? spaces : null };
        }
        finally
        {
            opened.ForEach(one => one.Snapshot.Dispose());
        }
    }
}
