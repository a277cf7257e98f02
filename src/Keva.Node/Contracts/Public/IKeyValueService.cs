using System.Text;
using Keva.Node.Contracts;
using Keva.Raft;
using Keva.Store;

namespace Keva.Node.Gateway;

/// <summary>How recent the result of a read must be.</summary>
public enum ReadConsistency
{
    /// <summary>The read sees every write that was acknowledged before the read began, anywhere in the cluster (§6.4).</summary>
    Linearizable,

    /// <summary>
    /// The read is linearizable as long as the clocks of all nodes run at about the same rate. The leader relies on its lease, and answers
    /// without asking other nodes.
    /// </summary>
    Lease,

    /// <summary>The read returns what this node has, however old it is. Works without a leader.</summary>
    Stale,
}

/// <summary>
/// Gives access to the store from the same process, for the HTTP gateway or for an application that hosts a node. Keys and values are
/// bytes; a key must be valid UTF-8. If the node is not ready, a call waits for up to the request timeout. Failures that the
/// caller can handle are returned in <c>Error</c>. Reading any result of a failed call throws an <see cref="InvalidOperationException"/>.
/// All methods can be called from any thread. The caller must not change the memory of a key or value after passing it, nor the memory of
/// a returned value.
/// </summary>
/// <remarks>
/// Never add members to this interface: applications implement it in their tests, and those implementations would break. Add new methods
/// and properties to <see cref="IKeyValueStore"/>.
/// </remarks>
public interface IKeyValueService
{
    /// <summary>Writes a value. Answers once a majority has the value on disk and this node has applied it.</summary>
    Task<WriteOutcome> SetAsync(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, WriteRouting routing = WriteRouting.Forward);

    /// <summary>
    /// Deletes the key. If there was no such key, <see cref="WriteOutcome.Existed"/> is false, and the revision does not grow.
    /// </summary>
    Task<WriteOutcome> DeleteAsync(ReadOnlyMemory<byte> key, WriteRouting routing = WriteRouting.Forward);

    Task<ReadOutcome> GetAsync(ReadOnlyMemory<byte> key, ReadConsistency consistency = ReadConsistency.Linearizable);

    /// <summary>The cluster as this node sees it now. Reading this property is cheap, and works without a leader.</summary>
    ClusterView View { get; }
}

/// <summary>What a node does with a write if it is not the leader.</summary>
public enum WriteRouting
{
    /// <summary>The node forwards the write to the leader and answers the client itself.</summary>
    Forward,

    /// <summary>The node refuses the write with <see cref="KevaError.NotLeader"/>.</summary>
    LeaderOnly,
}

/// <param name="Error">The error; null if the write took effect.</param>
/// <param name="Revision">The cluster's revision after the write.</param>
/// <param name="Existed">For a delete: whether the key existed. For a set: whether it replaced a value.</param>
/// <param name="Previous">The value that a delete removed.</param>
public readonly record struct WriteOutcome(KevaFailure? Error, long Revision, bool Existed, ReadOnlyMemory<byte> Previous)
{
    /// <summary>The cluster's revision after the write.</summary>
    public long Revision { get => FailedCall.Guard(Error, field); init; } = Revision;

    /// <summary>For a delete: whether the key existed. For a set: whether it replaced a value.</summary>
    public bool Existed { get => FailedCall.Guard(Error, field); init; } = Existed;

    /// <summary>The value that a delete removed.</summary>
    public ReadOnlyMemory<byte> Previous { get => FailedCall.Guard(Error, field); init; } = Previous;

    /// <summary>The result of a transaction; null for other writes.</summary>
    public TransactionResult? Transaction { get => FailedCall.Guard(Error, field); init; }

    /// <summary>
    /// The leader of the space that the request was for. A space is a key prefix with a Raft group of its own. None if the key is in no
    /// space, or if no leader is known.
    /// </summary>
    internal NodeId SpaceLeader { get; init; }

    /// <summary>Does not throw for a failed call, because the caller gets the error, too.</summary>
    public void Deconstruct(out KevaFailure? Error, out long Revision, out bool Existed, out ReadOnlyMemory<byte> Previous)
    {
        var fields = this with { Error = null };
        Error = this.Error;
        Revision = fields.Revision;
        Existed = fields.Existed;
        Previous = fields.Previous;
    }

    internal static WriteOutcome Failed(KevaFailure? failure) => new(failure, 0, false, default);

    private bool PrintMembers(StringBuilder builder)
    {
        builder.Append(Error is null ? FormattableString.Invariant($"Revision = {Revision}, Existed = {Existed}") : $"Error = {Error}");
        return true;
    }
}

/// <param name="Error">The error; null if the read succeeded.</param>
/// <param name="Found">Whether the key exists.</param>
/// <param name="ModRevision">The revision of the key's last change.</param>
/// <param name="StoreRevision">The revision of the whole store at the moment of the read.</param>
/// <param name="Served">The consistency with which the read was served.</param>
/// <param name="Age">For a stale read: time since this node last heard from a leader; null if it never did.</param>
public readonly record struct ReadOutcome(
    KevaFailure? Error,
    bool Found,
    ReadOnlyMemory<byte> Value,
    long ModRevision,
    long StoreRevision,
    ReadConsistency Served,
    TimeSpan? Age)
{
    /// <summary>Whether the key exists.</summary>
    public bool Found { get => FailedCall.Guard(Error, field); init; } = Found;

    public ReadOnlyMemory<byte> Value { get => FailedCall.Guard(Error, field); init; } = Value;

    /// <summary>The revision of the key's last change.</summary>
    public long ModRevision { get => FailedCall.Guard(Error, field); init; } = ModRevision;

    /// <summary>The revision of the whole store at the moment of the read.</summary>
    public long StoreRevision { get => FailedCall.Guard(Error, field); init; } = StoreRevision;

    /// <inheritdoc cref="WriteOutcome.SpaceLeader"/>
    internal NodeId SpaceLeader { get; init; }

    /// <summary>
    /// When the key expires unless it is written again; null if it never expires. The leader's clock decides when a key expires. At the
    /// moment of the read, the expiry time is converted from the leader's clock to this node's clock. So subtracting this node's current
    /// time gives the correct remaining time, even if this node's clock is wrong.
    /// </summary>
    public DateTimeOffset? EndsAt { get => FailedCall.Guard(Error, field); init; }

    /// <inheritdoc cref="WriteOutcome.Deconstruct"/>
    public void Deconstruct(
        out KevaFailure? Error,
        out bool Found,
        out ReadOnlyMemory<byte> Value,
        out long ModRevision,
        out long StoreRevision,
        out ReadConsistency Served,
        out TimeSpan? Age)
    {
        var fields = this with { Error = null };
        Error = this.Error;
        Found = fields.Found;
        Value = fields.Value;
        ModRevision = fields.ModRevision;
        StoreRevision = fields.StoreRevision;
        Served = fields.Served;
        Age = fields.Age;
    }

    internal static ReadOutcome Failed(KevaFailure failure, ReadConsistency served) => new(failure, false, default, 0, 0, served, null);

    private bool PrintMembers(StringBuilder builder)
    {
        builder.Append(Error is null ? FormattableString.Invariant($"Found = {Found}, ModRevision = {ModRevision}") : $"Error = {Error}");
        return true;
    }
}

/// <summary>An error with its message.</summary>
/// <param name="Error">The kind of the error.</param>
/// <param name="Message">One sentence that says what is wrong and, if possible, what to do.</param>
/// <param name="Limit">If something is too large, or the store is full: the limit in bytes.</param>
public sealed record KevaFailure(KevaError Error, string Message, long? Limit = null)
{
    /// <summary>The keys are in another Raft group, or on their way to one.</summary>
    internal static KevaFailure WrongGroup { get; } =
        new(KevaError.NotReady, "The keys are moving to another Raft group; nothing was done, try again.") { Obstacle = Obstacle.Moved };

    /// <summary>A round holds the keys.</summary>
    internal static KevaFailure Held { get; } =
        new(KevaError.NotReady, "The keys are held by a transaction that waits for the main Raft group; nothing was done, try again.")
        {
            Obstacle = Obstacle.Held,
        };

    /// <summary>Like <see cref="Held"/>, for a request that has waited long enough.</summary>
    internal static KevaFailure StillHeld { get; } = Held with { Obstacle = Obstacle.StillHeld };

    internal static KevaFailure NoRoute { get; } =
        new(KevaError.Joining, "this node is still loading the space of these keys; nothing was done, ask another node");

    internal Obstacle Obstacle { get; init; }

    internal bool IsHeld => Obstacle is Obstacle.Held or Obstacle.StillHeld;

    internal FailureSource Source { get; init; }

    /// <summary>Whether an outcome with this error throws when its results are read. Only applications get such errors.</summary>
    internal bool GuardsResults { get; init; }

    /// <summary>The field <c>reason</c> of an HTTP error. Only <c>overloaded</c> travels between nodes.</summary>
    internal string? Reason { get; init; }

    /// <summary>The field <c>progress</c> of an HTTP error. It does not travel between nodes.</summary>
    internal string? Progress { get; init; }

    /// <summary>For <see cref="KevaError.StoreFull"/>: how many bytes the fullest node uses.</summary>
    internal long? Used { get; init; }

    /// <summary>For <see cref="KevaError.StoreFull"/>: the prefix whose quota is the reason; null if the whole store is full.</summary>
    internal string? Quota { get; init; }

    /// <summary>Whether the request must take another way than to the group that has refused it. Nothing was done.</summary>
    internal bool IsWrongGroup => Obstacle is Obstacle.Moved or Obstacle.Held;

    /// <summary>For <see cref="KevaError.PreconditionFailed"/>: the revision of the key's last change; 0 if there is no such key.</summary>
    public long? Revision { get; init; }

    /// <summary>
    /// The missing right. Set for <see cref="KevaError.Forbidden"/>, and for <see cref="KevaError.Unauthenticated"/> if requests without a
    /// token have some rights, but not the necessary one.
    /// </summary>
    public string? Right { get; init; }

    /// <summary>
    /// For <see cref="KevaError.Locked"/>: the session that holds the lock. A caller without the right to end this session gets only a hash
    /// of the session's id.
    /// </summary>
    public string? Holder { get; init; }
}
