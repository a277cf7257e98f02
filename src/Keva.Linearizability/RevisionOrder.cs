namespace Keva.Linearizability;

/// <summary>
/// An operation whose revision is known. The revision determines the operation's position in the order of all writes. The revision comes
/// from the operation's own answer, or from the answer of a read that returned the operation's value.
/// </summary>
/// <param name="Revision">The revision that the operation created or saw.</param>
internal sealed record PlacedOperation(Operation Operation, long Revision, bool MadeRevision)
{
    /// <summary>An operation that saw a revision comes after the write that created that revision, and before the next write.</summary>
    public long Position => (2 * Revision) + (MadeRevision ? 0 : 1);
}

/// <summary>
/// The order of the operations by their revisions. It contains a write of unknown outcome only if a read returned its
/// value and its revision.
/// </summary>
internal sealed class RevisionOrder
{
    private readonly SortedDictionary<long, PlacedOperation> writes = [];
    private readonly Dictionary<string, PlacedOperation[]> writesByKey;

    private RevisionOrder(IReadOnlyList<Operation> operations)
    {
        var unplaced = new List<Operation>();
        var placed = new List<PlacedOperation>();
        foreach (var operation in operations)
        {
            if (operation is { IsOutcomeKnown: true, StoreRevision: { } revision } && MadeRevision(operation) is { } made)
            {
                placed.Add(new PlacedOperation(operation, revision, made));
                Conflict ??= made && !writes.TryAdd(revision, placed[^1]) ? [writes[revision].Operation, operation] : null;
            }
            else if (operation.IsWrite && MadeRevision(operation) != false)
            {
                unplaced.Add(operation);
            }
        }

        foreach (var read in operations.Where(operation =>
            operation is { Kind: OperationKind.Read, IsOutcomeKnown: true, Value: not null, ModRevision: not null }))
        {
            PlaceObservedWrite(read, unplaced, placed);
        }

        Placed = placed.OrderBy(operation => operation.Position).ToArray();
        Unplaced = unplaced;
        writesByKey = writes.Values
            .GroupBy(write => write.Operation.Key, StringComparer.Ordinal)
            .ToDictionary(group => group.Key, group => group.ToArray(), StringComparer.Ordinal);
    }

    /// <summary>The operations whose revision is known, in the order of their positions.</summary>
    public IReadOnlyList<PlacedOperation> Placed { get; }

    /// <summary>Writes that may have taken effect at an unknown revision, in the order of their invocation.</summary>
    public IReadOnlyList<Operation> Unplaced { get; }

    /// <summary>Two writes with the same revision; null if there are none.</summary>
    public IReadOnlyList<Operation>? Conflict { get; }

    /// <param name="operations">The operations in the order of their invocation.</param>
    public static RevisionOrder Build(IReadOnlyList<Operation> operations) => new(operations);

    public PlacedOperation? WriteAt(long revision) => writes.GetValueOrDefault(revision);

    /// <summary>Returns the last write on the same key before this operation; null if there is none.</summary>
    public PlacedOperation? WriteBefore(PlacedOperation placed)
    {
        var keyWrites = writesByKey.GetValueOrDefault(placed.Operation.Key, []);
        var low = 0;
        var high = keyWrites.Length;
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = keyWrites[middle].Position < placed.Position ? (middle + 1, high) : (low, middle);
        }

        return low == 0 ? null : keyWrites[low - 1];
    }

    private void PlaceObservedWrite(Operation read, List<Operation> unplaced, List<PlacedOperation> placed)
    {
        var revision = read.ModRevision!.Value;
        if (writes.ContainsKey(revision))
        {
            return;
        }

        var index = unplaced.FindIndex(write =>
            write.Kind == OperationKind.Set && write.Value == read.Value && string.Equals(write.Key, read.Key, StringComparison.Ordinal));
        if (index >= 0)
        {
            placed.Add(new PlacedOperation(unplaced[index], revision, MadeRevision: true));
            writes.Add(revision, placed[^1]);
            unplaced.RemoveAt(index);
        }
    }

    /// <summary>Returns whether the operation created a new revision; null if the answer does not say.</summary>
    private static bool? MadeRevision(Operation operation) => operation.Kind switch
    {
        OperationKind.Read => false,
        OperationKind.Set => true,
        _ => operation.IsOutcomeKnown ? operation.Existed ?? (operation.Value is not null ? true : null) : null,
    };
}
