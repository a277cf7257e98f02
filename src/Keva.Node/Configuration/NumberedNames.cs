using System.Globalization;

namespace Keva.Node.Configuration;

/// <summary>Names of nodes that differ only in a final number, such as keva-0, keva-1 and keva-2.</summary>
/// <param name="First">The number of the first node.</param>
internal sealed record NumberedNames(string Stem, int First)
{
    /// <summary>Returns null unless the founders have such names, with consecutive numbers.</summary>
    public static NumberedNames? Of(IReadOnlyCollection<string> founders)
    {
        var stem = founders.FirstOrDefault("").AsSpan().TrimEnd("0123456789").ToString();
        var names = new NumberedNames(stem, founders.Min(new NumberedNames(stem, First: 0).IndexOf) ?? 0);
        return founders.Count > 0 && !names.Take(founders.Count).Except(founders, StringComparer.Ordinal).Any() ? names : null;
    }

    public string[] Take(int count) => [.. Enumerable.Range(First, count).Select(NameOf)];

    /// <summary>Whether the node is beyond the wanted number of members. A node with another kind of name never is.</summary>
    public bool IsSurplus(string name, int wanted) => wanted > 0 && IndexOf(name) >= wanted;

    /// <summary>0 for the first node; null for another kind of name.</summary>
    public int? IndexOf(string name) => name.StartsWith(Stem, StringComparison.Ordinal)
        && ushort.TryParse(name.AsSpan(Stem.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && NameOf(number) == name
            ? number - First
            : null;

    private string NameOf(int number) => Stem + number.ToString(CultureInfo.InvariantCulture);
}
