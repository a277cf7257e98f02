using System.Collections.Immutable;

namespace Keva.Node.Configuration;

/// <summary>One line of <c>keva config show</c>.</summary>
/// <param name="Path">For example <c>raft.election-timeout</c>.</param>
/// <param name="Value">The value as the user wrote it.</param>
/// <param name="Origin">Where the value came from.</param>
internal sealed record EffectiveValue(string Path, string Value, ConfigurationOrigin Origin);

/// <summary>The values that apply after merging defaults, files, environment variables and options, ordered by path.</summary>
internal sealed record EffectiveConfiguration(ImmutableArray<EffectiveValue> Values)
{
    public static readonly EffectiveConfiguration Empty = new([]);
}
