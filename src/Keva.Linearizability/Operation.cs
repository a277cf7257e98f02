namespace Keva.Linearizability;

public enum OperationKind
{
    Read,
    Set,
    Delete,
}

/// <summary>
/// One client's request on one key, together with the answer to that request. The times of invocation and completion can come from any
/// counter that all clients share and that never decreases. An operation comes before another one only if it was completed strictly before
/// the other one was invoked.
/// <para>
/// A history contains only operations that may have taken effect. Leave out any operation that is known to have failed. If the outcome is
/// unknown, <see cref="Completed"/> is null: the operation may take effect at any time after its invocation, or never.
/// </para>
/// </summary>
public sealed record Operation
{
    /// <summary>The number of the client. It appears only in reports and does not influence the result.</summary>
    public required int Client { get; init; }

    public required string Key { get; init; }

    public required OperationKind Kind { get; init; }

    /// <summary>
    /// A number that stands for the value. For a set, it is the written value. Each set should write a unique value, so that a read shows
    /// which set it saw. For a read, it is the returned value; null if the key did not exist. For a delete, it is the removed value; null
    /// if that is unknown or the key did not exist.
    /// </summary>
    public long? Value { get; init; }

    /// <summary>For a set or delete: whether the key had a value before; null if the answer did not say.</summary>
    public bool? Existed { get; init; }

    public required long Invoked { get; init; }

    /// <summary>The moment of the answer. Null if there was no answer, or if it did not say whether the operation took effect.</summary>
    public long? Completed { get; init; }

    /// <summary>
    /// The store-wide revision that the answer reported; null if unknown. For a write, this is the revision that the write created. For a
    /// read, or for a delete of a missing key, it is the revision that the operation saw. Only <see cref="RevisionCheck"/> uses it.
    /// </summary>
    public long? StoreRevision { get; init; }

    /// <summary>
    /// For a conditional write: the revision that the write expected the key to have. The value is 0 if the write expected the key not to
    /// exist, and null if the write had no condition. If the condition did not hold, record the operation as a read that returned the state
    /// reported in the answer. Only <see cref="RevisionCheck"/> uses this value.
    /// </summary>
    public long? ExpectedRevision { get; init; }

    /// <summary>
    /// For a read: the revision at which the returned value was written; null if unknown. Only <see cref="RevisionCheck"/> uses it.
    /// </summary>
    public long? ModRevision { get; init; }

    /// <summary>A note for people, for example which node was asked. It does not influence the result.</summary>
    public string? Note { get; init; }

    public bool IsOutcomeKnown => Completed is not null;

    public bool IsWrite => Kind != OperationKind.Read;

    public override string ToString() => HistoryText.Line(this, origin: 0);

    public static Operation Read(int client, string key, long? value, long invoked, long? completed) =>
        new() { Client = client, Key = key, Kind = OperationKind.Read, Value = value, Invoked = invoked, Completed = completed };

    public static Operation Set(int client, string key, long value, long invoked, long? completed) =>
        new() { Client = client, Key = key, Kind = OperationKind.Set, Value = value, Invoked = invoked, Completed = completed };

    public static Operation Delete(int client, string key, bool? existed, long invoked, long? completed) =>
        new() { Client = client, Key = key, Kind = OperationKind.Delete, Existed = existed, Invoked = invoked, Completed = completed };
}
