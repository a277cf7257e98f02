using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Keva.Node.Configuration;

namespace Keva.Node.Hosting.Settings;

/// <summary>The settings of a node, or the problems with its configuration.</summary>
/// <param name="Settings">Null if there are problems.</param>
/// <param name="Effective">All settings that could be read, and where each comes from. Also available if there are problems.</param>
/// <param name="Problems">Empty if the configuration is valid.</param>
internal sealed record SettingsLoadResult(
    NodeSettings? Settings,
    EffectiveConfiguration Effective,
    ImmutableArray<ConfigurationProblem> Problems)
{
    [MemberNotNullWhen(true, nameof(Settings))]
    public bool IsValid => Settings is not null;
}
