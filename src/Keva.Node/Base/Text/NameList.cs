using Keva.Api;

namespace Keva.Node.Base.Text;

/// <summary>Puts the names of nodes or spaces into a sentence.</summary>
internal static class NameList
{
    private const int MaxSpaces = 3;

    public static string Join(IEnumerable<string> names, string conjunction = "and") => names.ToArray() switch
    {
        [.. { Length: > 0 } first, var last] => $"{string.Join(", ", first)} {conjunction} {last}",
        var one => string.Concat(one),
    };

    /// <summary>Names the first few spaces, such as "the space 'a/'" or "the spaces 'a/', 'b/', 'c/' and 7 more".</summary>
    public static string JoinSpaces(IEnumerable<string> prefixes)
    {
        var names = prefixes.ToArray();
        var all = names.Select(prefix => $"'{prefix}'").ToArray();
        var shown = all.Length > MaxSpaces ? [.. all[..MaxSpaces], FormattableString.Invariant($"{all.Length - MaxSpaces} more")] : all;
        return $"the {SpaceSummary.NounOf(names.Length, names.Count(SpreadModel.IsPart))}{(all.Length == 1 ? "" : "s")} {Join(shown)}";
    }
}
