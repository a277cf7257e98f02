namespace Keva.Store.Checkpoints;

/// <summary>A key that changed, with its new record, or without one if it was deleted.</summary>
internal readonly struct RecordChange
{
    private readonly KeyValueRecord entry;

    internal RecordChange(KeyValueRecord entry) => this.entry = entry;

    public ReadOnlyMemory<byte> Key => entry.Key;

    public bool IsDelete => entry.IsKeyOnly;

    /// <summary>The record at the time of the delta; <see cref="KeyValueRecord.IsNone"/> if the key was deleted.</summary>
    public KeyValueRecord Record => IsDelete ? default : entry;
}
