using System.Collections.Immutable;
using System.Text;

namespace Keva.Store.Layouts;

internal sealed record LayoutRule(string Prefix, Home Home)
{
    public KeyInterval Keys => KeyInterval.ForPrefix(Encoding.UTF8.GetBytes(Prefix));

    public bool Covers(string prefix) => prefix.StartsWith(Prefix, StringComparison.Ordinal);
}

/// <summary>Where operators want the keys. The rule with the longest prefix decides. A key without a rule belongs in group 0.</summary>
internal sealed class LayoutRules
{
    public const int MaxCount = 256;
    public const int MaxPrefixBytes = 256;

    /// <param name="rules">Of two rules with the same prefix, the later one counts. A rule that changes nothing is left out.</param>
    public LayoutRules(IEnumerable<LayoutRule> rules)
    {
        var all = ImmutableArray.CreateBuilder<LayoutRule>();
        foreach (var rule in rules.Reverse().DistinctBy(rule => rule.Prefix, StringComparer.Ordinal)
            .OrderBy(rule => rule.Prefix, StringComparer.Ordinal))
        {
            if (rule.Home != (all.LastOrDefault(shorter => shorter.Covers(rule.Prefix))?.Home ?? Home.Main))
            {
                all.Add(rule);
                Map = Map.With(rule.Keys, rule.Home);
            }
        }

        All = all.ToImmutable();
    }

    /// <summary>In the order of their prefixes.</summary>
    public ImmutableArray<LayoutRule> All { get; }

    public HomeMap Map { get; } = HomeMap.AllInMain;

    /// <summary>The number of parts; 0 if no rule spreads keys.</summary>
    public int Parts => All.Select(rule => rule.Home.Parts).DefaultIfEmpty().Max();

    public LayoutRule? RuleOf(string prefix) => All.LastOrDefault(rule => rule.Covers(prefix));

    public bool IsSameAs(LayoutRules other) => All.SequenceEqual(other.All);
}
