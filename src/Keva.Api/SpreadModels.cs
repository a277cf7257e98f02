namespace Keva.Api;

/// <summary>The answer to <c>GET /v1/spread</c>: where the cluster wants its keys, and how far the keys have moved.</summary>
/// <param name="Layout">The number of the layout.</param>
/// <param name="Parts">The number of parts.</param>
/// <param name="Move">Null if all keys are where they should be.</param>
/// <param name="Nodes">Null unless the client may observe the cluster.</param>
internal sealed record SpreadModel(
    long Layout,
    int Parts,
    IReadOnlyList<SpreadRuleModel> Rules,
    IReadOnlyList<GroupLeaderModel> Groups,
    MoveModel? Move = null,
    IReadOnlyList<SpreadNodeModel>? Nodes = null)
{
    /// <summary>A cluster that has spread nothing.</summary>
    public static SpreadModel None { get; } = new(Layout: 0, Parts: 0, Rules: [], Groups: []);

    /// <summary>Whether this is the name of a part, such as <c>part:7</c>. The prefix of a space always ends with a slash.</summary>
    public static bool IsPart(string name) => !name.EndsWith('/');

    /// <summary>The rule with the longest prefix of the key; null if the key has no rule, and thus is in the main group.</summary>
    public SpreadRuleModel? RuleOf(string key) =>
        Rules.Where(rule => key.StartsWith(rule.Prefix, StringComparison.Ordinal)).MaxBy(rule => rule.Prefix.Length);
}

/// <summary>Where the keys with a prefix are wanted.</summary>
/// <param name="Home"><see cref="InMain"/>, <see cref="InSpace"/> or <see cref="InParts"/>.</param>
/// <param name="Together">The delimiter that ends a stem; null if each key is a stem of its own.</param>
internal sealed record SpreadRuleModel(string Prefix = "", string Home = SpreadRuleModel.InMain, string? Together = null)
{
    public const string InMain = "main";
    public const string InSpace = "space";
    public const string InParts = "parts";
}

/// <summary>The leader of a Raft group.</summary>
/// <param name="Name">The name of the space or the part; empty for group 0.</param>
internal sealed record GroupLeaderModel(string Name = "", string? Leader = null, string? LeaderUrl = null);

/// <summary>The progress of a move. The total is an estimate.</summary>
internal sealed record MoveModel(long KeysMoved, long KeysToMove, string? Obstacle);

/// <summary>The parts on a node, and the keys in them. The sizes are null if a part does not report its size.</summary>
internal sealed record SpreadNodeModel(string Name, int Parts, int Leads, long? Keys, long? Bytes);
