using System.Text.Json.Serialization;
using Keva.Client.Routing;

namespace Keva.Cli.Commands.Spreading;

/// <summary>Where the cluster wants its keys, and how far the keys have moved.</summary>
/// <param name="Layout">The number of the layout.</param>
/// <param name="Parts">The number of parts.</param>
/// <param name="Move">The move under way; null if there is none.</param>
internal sealed record SpreadModel(long Layout, int Parts, MoveModel? Move)
{
    /// <summary>A cluster that has spread nothing.</summary>
    public static SpreadModel None { get; } = new(0, 0, null);

    public IReadOnlyList<SpreadRuleModel> Rules { get; init => field = value ?? []; } = [];

    /// <summary>The spread keys on each node. Only operators get this list.</summary>
    public IReadOnlyList<SpreadNodeModel> Nodes { get; init => field = value ?? []; } = [];

    /// <summary>Whether this is the name of a part, such as <c>part:7</c>. The prefix of a space always ends with a slash.</summary>
    public static bool IsPart(string name) => !name.EndsWith('/');

    /// <summary>The rule with the longest prefix of the key; null if the key has no rule, and thus is in the main group.</summary>
    public SpreadRuleModel? RuleOf(string key) =>
        Rules.Where(rule => key.StartsWith(rule.Prefix, StringComparison.Ordinal)).MaxBy(rule => rule.Prefix.Length);

    /// <summary>Returns the client's form of the layout, which finds the group of a key.</summary>
    public KeyLayout ToKeyLayout() =>
        new(new LayoutMessage(Parts, [.. Rules.Select(rule => new LayoutRule(rule.Prefix, rule.Home, rule.Together))], Groups: null));
}

/// <summary>Where the keys with a prefix are wanted.</summary>
/// <param name="Prefix">The prefix.</param>
/// <param name="Home"><see cref="InParts"/>, <see cref="InSpace"/> or <c>main</c>.</param>
/// <param name="Together">The delimiter that ends a stem; null if each key is a stem of its own.</param>
internal sealed record SpreadRuleModel(string Prefix, string Home, string? Together)
{
    public const string InParts = "parts";
    public const string InSpace = "space";
}

/// <summary>The progress of a move. The total is an estimate.</summary>
internal sealed record MoveModel(long KeysMoved, long KeysToMove, string? Obstacle);

/// <summary>The parts on a node, and the keys in them. The sizes are null if a part does not report its size.</summary>
internal sealed record SpreadNodeModel(string Name, int Parts, int Leads, long? Keys, long? Bytes);

/// <summary>What a change of the layout does. The sizes are estimates.</summary>
internal sealed record SpreadPlanModel(
    bool DryRun,
    bool Changes,
    int Parts,
    int Replicas,
    long KeysToMove,
    long BytesToMove,
    long CountedSeconds,
    int FailuresSurvivedBefore,
    int FailuresSurvivedAfter)
{
    public IReadOnlyList<KeptModel> Kept { get; init => field = value ?? []; } = [];

    /// <summary>The nodes that have not reported how programs use the keys.</summary>
    public IReadOnlyList<string> Uncounted { get; init => field = value ?? []; } = [];

    public IReadOnlyList<PlannedNodeModel> Nodes { get; init => field = value ?? []; } = [];
}

/// <summary>A prefix that stays in the main group.</summary>
internal sealed record KeptModel(string Prefix, string Reason, long Keys, long Bytes);

/// <summary>The data on a node before and after a move.</summary>
internal sealed record PlannedNodeModel(string Name, long BytesBefore, long BytesAfter, long? MaxBytes);

/// <summary>The request to spread keys. The node chooses the values that are null.</summary>
internal sealed record SpreadWish(string Prefix, IReadOnlyList<string> Keep, bool Force)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Together { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Parts { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Replicas { get; init; }

    public bool DryRun { get; init; }
}
