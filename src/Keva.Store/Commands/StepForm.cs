using System.Collections.Immutable;
using Keva.Store.Idempotency;

namespace Keva.Store.Commands;

/// <summary>What a step of a transaction does. The numbers are part of the format of the log.</summary>
public enum StepKind : byte
{
    Set = 1,
    Delete = 2,
    Get = 3,

    /// <summary>Deletes all keys that begin with the step's key.</summary>
    DeletePrefix = 4,

    /// <summary>Gives a key or a session a new time to live that begins now. The value and the revision do not change.</summary>
    Touch = 5,

    /// <summary>
    /// Adds the step's session to the end of the lock queue that the key names, unless the session is already in that queue.
    /// </summary>
    Join = 6,

    /// <summary>Removes the step's session from the lock queue that the key names.</summary>
    Leave = 7,

    /// <summary>Returns the first entry in the lock queue that the key names.</summary>
    First = 8,

    /// <summary>
    /// Creates a space: a key prefix with its own Raft group. The step's value is the initial configuration of that group.
    /// </summary>
    CreateSpace = 9,

    /// <summary>
    /// Removes a space from the table of spaces after its Raft group has shut down. The step's value is the last revision of that group, as
    /// an int64. The store's revision then jumps above that revision. So if one of the space's keys is created again later, a condition on
    /// one of the key's old revisions cannot match by accident.
    /// </summary>
    DropSpace = 10,

    /// <summary>
    /// Adds a number to the key's value, which is a 64-bit integer in decimal digits. A missing key counts as 0. The step's value is the
    /// number, as an int64.
    /// </summary>
    Increment = 11,

    /// <summary>
    /// One step of moving keys between Raft groups. If it is the only step, it supplies the whole result. Only nodes use it.
    /// </summary>
    ChangeLayout = 12,

    /// <summary>
    /// Stands for a transaction whose keys are not together. The group of the first key answers from the idempotency record if there is
    /// one, and otherwise saves the refusal in a new record. The step's value is the hash of that transaction. Only nodes use it.
    /// </summary>
    Refuse = 13,

    /// <summary>
    /// Sets the oldest revision that etcd's clients may read to the step's value. The store's revision does not change. Only nodes use it.
    /// </summary>
    Compact = 14,

    /// <summary>One phase of a two-phase commit over several Raft groups. It must be the only step. Only nodes use it.</summary>
    Round = 15,

    /// <summary>Makes or drops a rule for the versions of keys, or purges versions. Only nodes use it.</summary>
    ChangeVersions = 16,

    /// <summary>Independent calls, each with its own outcome and revision. It must be the only step. Only nodes use it.</summary>
    Batch = 17,
}

/// <summary>
/// Describes one kind of step that a transaction can contain. <see cref="All"/> has a row for each kind. The codec, the command versions,
/// the access checks, the routing to spaces and the code that builds answers all use these rows. <see cref="TransactionExecutor"/>
/// implements each step. Once a row has shipped in a release, it must never change, because nodes with different releases must compute the
/// same state.
/// </summary>
/// <param name="Version">
/// The command version that introduced the step. A new kind of step needs a new version, which no release has used yet
/// (<see cref="CommandVersions"/>).
/// </param>
internal sealed record StepForm(StepKind Kind, int Version)
{
    /// <summary>All steps, in the order of their numbers.</summary>
    public static ImmutableArray<StepForm> All { get; } =
    [
        new(StepKind.Set, Version: 2),
        new(StepKind.Delete, Version: 2) { Answer = StepAnswer.DeletedValue },
        new(StepKind.Get, Version: 2) { OnlyReads = true, Answer = StepAnswer.Value },
        new(StepKind.DeletePrefix, Version: 2) { Target = StepTarget.Prefix },
        new(StepKind.Touch, Version: 3),
        new(StepKind.Join, Version: 3),
        new(StepKind.Leave, Version: 3),
        new(StepKind.First, Version: 3) { OnlyReads = true },
        new(StepKind.CreateSpace, Version: 6) { Target = StepTarget.Space, IsOptIn = true },
        new(StepKind.DropSpace, Version: 6) { Target = StepTarget.Space, IsOptIn = true },
        new(StepKind.Increment, Version: 7) { Answer = StepAnswer.Value, IsOptIn = true },
        new(StepKind.ChangeLayout, CommandVersions.Layouts) { Target = StepTarget.Space, IsOptIn = true },
        new(StepKind.Refuse, CommandVersions.Layouts) { IsOptIn = true },
        new(StepKind.Compact, CommandVersions.Compaction) { IsOptIn = true },
        new(StepKind.Round, CommandVersions.Rounds) { IsOptIn = true },
        new(StepKind.ChangeVersions, CommandVersions.Authors) { IsOptIn = true },
        new(StepKind.Batch, CommandVersions.Batches) { Answer = StepAnswer.Value, IsOptIn = true },
    ];

    public StepTarget Target { get; private init; } = StepTarget.Key;

    public StepAnswer Answer { get; private init; } = StepAnswer.Revision;

    /// <summary>Whether read permission is enough for the step. If false, the step needs write permission.</summary>
    public bool OnlyReads { get; private init; }

    /// <summary>
    /// If true, a cluster moves to the step's command version only when somebody asks for the feature
    /// (<see cref="StateMachine.WantedCommands"/>). If false, the cluster moves to that version as soon as all members can read it.
    /// </summary>
    internal bool IsOptIn { get; private init; }

    internal static bool Exists(StepKind kind) => kind >= StepKind.Set && (int)kind <= All.Length;

    internal static StepForm Of(StepKind kind) => All[(int)kind - 1];
}

/// <summary>What the key of a step names.</summary>
internal enum StepTarget
{
    /// <summary>One key, session or queue.</summary>
    Key,

    /// <summary>All keys that begin with the step's key.</summary>
    Prefix,

    /// <summary>A space in the table of spaces. The step does not change the keys in the space.</summary>
    Space,
}

/// <summary>
/// Which parts of a step's resulting record the client gets. The store keeps the same parts for retries (<see cref="KeptAnswers"/>).
/// </summary>
internal enum StepAnswer
{
    /// <summary>The record's revision.</summary>
    Revision,

    /// <summary>The record's revision and value.</summary>
    Value,

    /// <summary>
    /// The revision of the deletion. The JSON command <c>delete</c> also returns the deleted value, unless it is part of a transaction.
    /// </summary>
    DeletedValue,
}
