using System.Text;
using Keva.Store.Layouts;

namespace Keva.Node.Backups.Files;

/// <summary>In the description of a backup: where the cluster wanted the keys with a prefix.</summary>
/// <param name="Prefix">The beginning of the keys.</param>
/// <param name="Space">The space that has the keys; empty for group 0, and for spread keys.</param>
/// <param name="Parts">The number of parts onto which the keys were hashed; 0 if they were not spread.</param>
/// <param name="Together">The delimiter that ends a stem; empty if there is none.</param>
internal sealed record BackupRule(string Prefix, string Space, int Parts, string Together)
{
    public static BackupRule Of(LayoutRule rule) => new(rule.Prefix, rule.Home.Group, rule.Home.Parts, rule.Home.Together);

    public static bool AreValid(IReadOnlyList<BackupRule?> rules) => rules.Count <= 2 * LayoutRules.MaxCount && rules.All(rule =>
        rule is { Parts: >= 0 and <= Home.MaxParts, Space: "" or [.., '/'] }
        && Encoding.UTF8.GetByteCount(rule.Prefix) <= LayoutRules.MaxPrefixBytes
        && Encoding.UTF8.GetByteCount(rule.Together) <= Home.MaxTogetherBytes
        && rule.Prefix.StartsWith(rule.Space, StringComparison.Ordinal));

    /// <summary>The rule for a cluster that has this many parts.</summary>
    public LayoutRule For(int parts) => new(Prefix, Parts > 0 ? Home.Spread(parts, Prefix, Together) : Home.In(Space));
}
