namespace Keva.Store.Commands;

/// <summary>
/// A command version says which state machine commands a node can read from the log. A cluster uses only commands that all its members can
/// read. The cluster's Raft configuration contains a version that all members can read, and the leader raises that version after the last
/// member has been upgraded.
/// </summary>
internal static class CommandVersions
{
    /// <summary>The version that every release can read.</summary>
    public const int First = 1;

    /// <summary>The lowest version at which a cluster serves. Lower versions occur only in old data.</summary>
    internal const int Floor = 16;

    /// <summary>The opt-in version that has <see cref="ConditionKind.Compare"/>.</summary>
    internal const int Comparisons = 8;

    /// <summary>The opt-in version that moves live keys between Raft groups.</summary>
    internal const int Layouts = 10;

    /// <summary>The opt-in version that has <see cref="StepKind.Compact"/>, so that etcd's compaction takes no revision.</summary>
    internal const int Compaction = 13;

    /// <summary>The opt-in version that has <see cref="StepKind.Round"/>, so that a transaction can span Raft groups.</summary>
    internal const int Rounds = 13;

    /// <summary>The opt-in version in which new records get the fast hash (<see cref="RecordHash"/>). It has no step of its own.</summary>
    internal const int FastHash = 14;

    /// <summary>
    /// The opt-in version in which a command can name its author (<see cref="CommandTrailer"/>), keys can have versions
    /// (<see cref="StepKind.ChangeVersions"/>), and a token can have the right <c>observe</c>.
    /// </summary>
    internal const int Authors = 15;

    /// <summary>The opt-in version that has <see cref="StepKind.Batch"/>, so that independent writes can share a log entry.</summary>
    internal const int Batches = 16;

    /// <summary>The opt-in version in which a repeated value pushes no other value out of the versions of a key.</summary>
    internal const int Repeats = 16;

    /// <summary>The opt-in version that has <see cref="TransactionStep.KeepsLifetime"/>.</summary>
    internal const int KeptLifetimes = 16;

    // From version 4 on, each version reserves one kind of command: a transaction whose CommandKind is the version plus this offset.
    private const int KindOffset = 2;

    /// <summary>The highest version that this release can read.</summary>
    public static int Latest { get; } = StepForm.All.Max(step => step.Version);

    /// <summary>
    /// The version to which the configuration of every Raft group rises by itself. Only group 0's version says what the cluster may log,
    /// but a replica of 1.3.0 also looks at the version of its own group.
    /// </summary>
    public static int Automatic { get; } =
        Math.Max(Of(CommandKind.RepeatableTransaction), StepForm.All.Where(step => !step.IsOptIn).Max(step => step.Version));

    /// <summary>The version that a cluster must have before it may use this kind of command.</summary>
    public static int Of(CommandKind kind) => kind switch
    {
        CommandKind.Set or CommandKind.Delete => First,
        CommandKind.Transaction => 2,
        CommandKind.TimedTransaction or CommandKind.EndDue => 3,
        _ => (int)kind - KindOffset,
    };

    /// <summary>The kind of transaction that this version introduced. Version 1 has no transactions.</summary>
    internal static CommandKind TransactionOf(int version) => version switch
    {
        2 => CommandKind.Transaction,
        3 => CommandKind.TimedTransaction,
        _ => (CommandKind)(version + KindOffset),
    };
}
