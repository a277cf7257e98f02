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
public readonly record struct KeyChange(KeyChangeKind Kind, long Revision, KeyValueRecord Record);
