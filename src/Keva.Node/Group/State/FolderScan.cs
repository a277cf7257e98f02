using System.Text;
using Keva.Api;
using Keva.Node.Base.Text;
using Keva.Store;

namespace Keva.Node.Group.State;

/// <summary>Asks a node for the folders below a prefix in its replica of a group. The answer is a <see cref="FolderSums"/>.</summary>
/// <param name="Revision">The revision at which all groups count; 0 for the replica's own.</param>
internal sealed record SumFolders(uint Group, ReadOnlyMemory<byte> Prefix, long Revision = 0);

/// <param name="Sums">Null if the node has no replica that it can read now.</param>
internal sealed record FolderSums(FoldersModel? Sums)
{
    public static FolderSums Unavailable { get; } = new(Sums: null);
}

/// <summary>
/// Adds up a replica's keys by folder. The scan is a message that the store sends to itself after each slice, so the store keeps serving.
/// All slices read one kept moment.
/// </summary>
/// <param name="revision">The wanted revision; 0 for now. A replica that lacks that revision counts at its own.</param>
internal sealed class FolderScan(ReadOnlyMemory<byte> prefix, long revision = 0)
{
    public const int MaxFolders = 500;

    private const int RecordsPerSlice = 5000;
    private const int MaxWaits = 50;

    private static readonly TimeSpan Wait = TimeSpan.FromMilliseconds(10);

    private readonly PriorityQueue<FolderModel, long> largest = new();
    private KeptMoment? moment;
    private int waits;
    private byte[]? resumeAt;
    private long totalKeys;
    private long totalBytes;

    // The folder that the scan is in.
    private byte[] folderPrefix = [];
    private long folderKeys;
    private long folderBytes;

    private bool hasMore;

    /// <summary>How long to wait for a replica that is about to reach the wanted revision; null if the scan should continue.</summary>
    public TimeSpan? NextWait(StateMachine state)
    {
        if (moment is not null || revision <= KnownRevision(state) || waits == MaxWaits)
        {
            return null;
        }

        waits++;
        return Wait;
    }

    /// <summary>Returns null after a slice: call again then.</summary>
    public FolderSums? Continue(StateMachine state, KeptMoments moments)
    {
        moment ??= Open(state, moments);
        if (moment is null || moment.IsDropped)
        {
            return FolderSums.Unavailable;
        }

        // In a move, two groups have the keys of one slice.
        var moving = state.Spaces.Layout is { Slice: not null } layout ? layout : null;
        var left = RecordsPerSlice;
        foreach (var record in moments.Read(moment, KeyInterval.UserKeys with { Start = resumeAt }, state))
        {
            var key = record.Key.Span;
            if (left == 0)
            {
                resumeAt = key.ToArray();
                return null;
            }

            left--;
            if (moving is null || moving.OwnerOf(key) == state.Spaces.Self)
            {
                Add(key, RecordCharge.Of(record));
            }
        }

        EndFolder();
        moments.Close(moment);
        return new FolderSums(new(totalKeys, totalBytes, [.. largest.UnorderedItems.Select(item => item.Element)], hasMore, Missing: []));
    }

    // The group knows held keys only up to the revision of the hold.
    private long KnownRevision(StateMachine state) =>
        state.Rounds.Hold is { } hold && hold.Overlaps(prefix.Span) ? hold.Revision : state.Revision;

    private KeptMoment? Open(StateMachine state, KeptMoments moments)
    {
        var known = KnownRevision(state);
        var wanted = revision > 0 ? Math.Min(revision, known) : known;
        return moments.Open(prefix, wanted, state.Spaces) ?? moments.Open(prefix, state.Revision, state.Spaces);
    }

    private void Add(ReadOnlySpan<byte> key, long bytes)
    {
        totalKeys++;
        totalBytes += bytes;
        if (folderKeys == 0 || !key.StartsWith(folderPrefix))
        {
            var end = key[prefix.Length..].IndexOf((byte)'/');
            if (end is < 0 or >= FirstFolder.MaxLength)
            {
                return;
            }

            EndFolder();
            folderPrefix = key[..(prefix.Length + end + 1)].ToArray();
            folderKeys = 0;
            folderBytes = 0;
        }

        folderKeys++;
        folderBytes += bytes;
    }

    private void EndFolder()
    {
        var isFull = largest.Count == MaxFolders;
        hasMore |= isFull;
        if (folderKeys == 0 || (isFull && largest.Peek().Bytes >= folderBytes))
        {
            return;
        }

        largest.Enqueue(new FolderModel(Encoding.UTF8.GetString(folderPrefix), folderKeys, folderBytes), folderBytes);
        if (isFull)
        {
            largest.Dequeue();
        }
    }
}
