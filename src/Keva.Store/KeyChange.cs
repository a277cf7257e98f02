namespace Keva.Store;

public enum KeyChangeKind
{
    Set,
    Deleted,

    /// <summary>The key expired, or its session ended.</summary>
    Ended,
}

/// <summary>A change of a key.</summary>
/// <param name="Revision">The revision of the store after the change.</param>
/// <param name="Record">
/// The new record. If the key was removed, this record contains only the key. A reference to the removed record would prevent the old value
/// from being garbage collected.
/// </param>
public readonly record struct KeyChange(KeyChangeKind Kind, long Revision, KeyValueRecord Record)
{
    /// <summary>The memory that a change needs besides its key and its value.</summary>
    internal const int Overhead = 64;

    private readonly object? previous;

    /// <summary>
    /// The record that this change replaced or removed; none if the key was new, or if the record was not kept. It is a copy, because a
    /// reference would keep a whole segment of old records alive.
    /// </summary>
    internal KeyValueRecord Previous
    {
        get => KeyValueRecord.FromDetached(previous);
        init => previous = value.Detach();
    }

    /// <summary>Whether <see cref="Previous"/> is reliable: either the record was kept, or the key was new.</summary>
    internal bool KnowsPrevious => previous is not null || (Kind == KeyChangeKind.Set && Record.Version == 1);

    /// <summary>
    /// Whether this change stands for the removal of too many keys to list. The record's key is then a prefix of all these keys. Only a
    /// state machine with <see cref="StateMachine.SummarizeRemovalsAbove"/> reports such a change, and no watcher ever receives one.
    /// </summary>
    internal bool IsSummary { get; init; }

    internal long Bytes => Overhead + Record.Key.Length + Record.Value.Length + (previous is null ? 0 : (Overhead / 2) + Previous.Size);
}
