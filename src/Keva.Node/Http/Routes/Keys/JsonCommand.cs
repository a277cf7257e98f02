using Keva.Store.Commands;

namespace Keva.Node.Http.Routes.Keys;

/// <summary>The kinds of <see cref="JsonCommand"/>.</summary>
internal enum CommandVerb
{
    Get,
    Set,
    Delete,
    Touch,
    List,
    Increment,
}

/// <summary>A validated command of the JSON interface.</summary>
/// <param name="Key">The key. For the command <c>list</c>, the prefix of the keys.</param>
/// <param name="Value">The value; null if the command takes none. For an increment, the amount as the step has it.</param>
internal sealed record JsonCommand(CommandVerb Verb, byte[] Key, byte[]? Value)
{
    /// <summary>The key expires after this many milliseconds; 0 for never.</summary>
    public long TimeToLive { get; init; }

    /// <inheritdoc cref="TransactionStep.KeepsLifetime"/>
    internal bool KeepsLifetime { get; init; }

    /// <summary>Returns the transaction step that carries out the command. Throws for <c>list</c>, which has no step.</summary>
    internal TransactionStep ToStep() => CommandSpec.ForVerb(Verb).Step is { } kind
        ? new TransactionStep(kind, Key, Value) { TimeToLive = TimeToLive, KeepsLifetime = KeepsLifetime }
        : throw new InvalidOperationException($"a command without a step: {Verb}");
}

/// <summary>Describes one kind of command: which arguments it takes, and what it does to the store.</summary>
/// <param name="Verb">The command.</param>
/// <param name="Step">The transaction step that gets the command's key, value and time to live; null if the command has no step.</param>
internal sealed record CommandSpec(CommandVerb Verb, StepKind? Step)
{
    private static readonly CommandSpec[] All =
    [
        new(CommandVerb.Set, StepKind.Set) { TakesValue = true, TakesTimeToLive = true },
        new(CommandVerb.Get, StepKind.Get),
        new(CommandVerb.Delete, StepKind.Delete),
        new(CommandVerb.Touch, StepKind.Touch) { TakesTimeToLive = true, NeedsTimeToLive = true },
        new(CommandVerb.Increment, StepKind.Increment) { Name = "incr", TakesTimeToLive = true },
        new(CommandVerb.List, Step: null),
    ];

    /// <summary>The names of all commands.</summary>
    public static IEnumerable<string> Names => All.Select(spec => spec.Name);

    public string Name { get; private init; } = Verb.ToString().ToLowerInvariant();

    /// <summary>Whether the command needs a value. If false, the command accepts no value.</summary>
    public bool TakesValue { get; private init; }

    public bool TakesTimeToLive { get; private init; }

    public bool NeedsTimeToLive { get; private init; }

    public static CommandSpec ForVerb(CommandVerb verb) => Array.Find(All, spec => spec.Verb == verb)!;

    /// <summary>Returns the command with this name; null if there is none.</summary>
    public static CommandSpec? Find(string name) => Array.Find(All, spec => spec.Name == (name == "del" ? "delete" : name));
}
