namespace Keva.Client.Routing;

/// <summary>The fields of <c>GET /v1/spread</c> that say where keys are.</summary>
internal sealed record LayoutMessage(int Parts, IReadOnlyList<LayoutRule>? Rules, IReadOnlyList<LayoutGroup>? Groups);

/// <param name="Prefix">The rule with the longest matching prefix applies to a key.</param>
/// <param name="Home"><c>main</c>, <c>space</c> or <c>parts</c>.</param>
/// <param name="Together">The delimiter that ends a key's stem; null if the stem is the whole key.</param>
internal sealed record LayoutRule(string Prefix = "", string? Home = null, string? Together = null);

internal sealed record LayoutGroup(string Name = "", string? Leader = null, string? LeaderUrl = null);
