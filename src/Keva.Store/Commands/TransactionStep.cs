using System.Buffers.Binary;

namespace Keva.Store.Commands;

/// <summary>What a transaction does to one key.</summary>
/// <param name="Value">Empty if the step takes no value.</param>
public readonly record struct TransactionStep(StepKind Kind, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value)
{
    /// <summary>In the log, a step with <see cref="KeepsLifetime"/> has this number in place of its time to live.</summary>
    internal const long KeepMark = -1;

    /// <summary>
    /// For <see cref="StepKind.Set"/> and <see cref="StepKind.Touch"/>: how long the key lives from now on, in milliseconds; 0 if the key
    /// never expires. If <see cref="StepKind.Touch"/> renews a session, 0 means the time to live that is stored with the session.
    /// </summary>
    public long TimeToLive { get; init; }

    /// <summary>The session that the key belongs to, or that joins or leaves a queue; 0 for none.</summary>
    public UInt128 Session { get; init; }

    internal StepForm Form => StepForm.Of(Kind);

    /// <summary>
    /// For a <see cref="StepKind.Set"/> without a time to live and a session: an existing key keeps its deadline and its session.
    /// </summary>
    internal bool KeepsLifetime { get; init; }

    /// <summary>The oldest kind of transaction that can contain this step.</summary>
    internal CommandKind RequiredKind
    {
        get
        {
            if (KeepsLifetime)
            {
                return CommandVersions.TransactionOf(CommandVersions.KeptLifetimes);
            }

            var forLifetime = TimeToLive != 0 || Session != UInt128.Zero ? CommandKind.TimedTransaction : CommandKind.Transaction;
            var forRecord = SystemKeys.IsToken(Key.Span) ? CommandKind.TokenTransaction : forLifetime;
            return CommandKinds.Later(CommandVersions.TransactionOf(Form.Version), forRecord);
        }
    }

    public static TransactionStep Set(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value) => new(StepKind.Set, key, value);

    public static TransactionStep Delete(ReadOnlyMemory<byte> key) => new(StepKind.Delete, key, default);

    public static TransactionStep DeletePrefix(ReadOnlyMemory<byte> prefix) => new(StepKind.DeletePrefix, prefix, default);

    public static TransactionStep Get(ReadOnlyMemory<byte> key) => new(StepKind.Get, key, default);

    public static TransactionStep Touch(ReadOnlyMemory<byte> key, long timeToLive) =>
        new(StepKind.Touch, key, default) { TimeToLive = timeToLive };

    /// <summary>
    /// Adds <paramref name="amount"/> to a counter. An existing key keeps its deadline and its session. So <see cref="TimeToLive"/> and
    /// <see cref="Session"/> apply only if the step creates the key.
    /// </summary>
    public static TransactionStep Increment(ReadOnlyMemory<byte> key, long amount)
    {
        var value = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(value, amount);
        return new TransactionStep(StepKind.Increment, key, value);
    }

    public static TransactionStep Join(ReadOnlyMemory<byte> queue, UInt128 session) =>
        new(StepKind.Join, queue, default) { Session = session };

    public static TransactionStep Leave(ReadOnlyMemory<byte> queue, UInt128 session) =>
        new(StepKind.Leave, queue, default) { Session = session };

    /// <param name="prefix">The beginning of the space's keys.</param>
    /// <param name="firstConfiguration">The encoded configuration with which the space's Raft group starts.</param>
    public static TransactionStep CreateSpace(ReadOnlyMemory<byte> prefix, ReadOnlyMemory<byte> firstConfiguration) =>
        new(StepKind.CreateSpace, prefix, firstConfiguration);

    /// <param name="prefix">The beginning of the space's keys.</param>
    /// <param name="lastRevision">The last revision of the space's Raft group.</param>
    public static TransactionStep DropSpace(ReadOnlyMemory<byte> prefix, long lastRevision)
    {
        var value = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(value, lastRevision);
        return new TransactionStep(StepKind.DropSpace, prefix, value);
    }

    public static TransactionStep First(ReadOnlyMemory<byte> queue) => new(StepKind.First, queue, default);

    /// <summary>Whether the step may have <see cref="KeepMark"/>. The store's own records never keep their lifetime.</summary>
    internal bool MayKeepLifetime() =>
        Kind == StepKind.Set && TimeToLive == 0 && Session == UInt128.Zero && !SystemKeys.Contains(Key.Span);
}
