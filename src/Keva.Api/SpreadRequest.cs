using System.Text.Json.Serialization;

namespace Keva.Api;

/// <summary>The body of <c>PUT /v1/spread</c>.</summary>
internal sealed record SpreadRequest
{
    public string Prefix { get; init; } = "";

    /// <summary>Null keeps the delimiter that the prefix has.</summary>
    public string? Together { get; init; }

    public IReadOnlyList<string> Keep { get; init; } = [];

    /// <summary>Null means the fewest parts that fill the nodes evenly, but never fewer parts than there are.</summary>
    public int? Parts { get; init; }

    /// <summary>Null keeps the number that the parts have.</summary>
    public int? Replicas { get; init; }

    [JsonPropertyName("dry_run")]
    public bool IsDryRun { get; init; }

    /// <summary>Whether to spread also the keys whose use would break.</summary>
    public bool Force { get; init; }
}
