namespace Keva.Node.Base.Text;

/// <summary>Suggests the name that the user probably meant.</summary>
internal static class NameSuggestion
{
    /// <summary>Longer names get no suggestion, because the cost of a comparison grows with the product of both lengths.</summary>
    private const int MaxNameLength = 100;

    /// <summary>
    /// Returns "; did you mean 'x'?" for the most similar candidate, or an empty string if no candidate is similar enough.
    /// </summary>
    public static string Suggest(string written, IEnumerable<string> candidates)
    {
        string? nearest = null;
        var nearestDistance = 1 + Math.Max(2, written.Length / 4);
        foreach (var candidate in candidates)
        {
            var distance = written.Length > MaxNameLength ? int.MaxValue : Distance(written, candidate);
            if (distance < nearestDistance)
            {
                nearest = candidate;
                nearestDistance = distance;
            }
        }

        return nearest is null ? "" : $"; did you mean '{nearest}'?";
    }

    /// <summary>
    /// The number of insertions, deletions, replacements and swaps of adjacent characters that turn one name into the other (optimal string
    /// alignment). Ignores case, and treats hyphen and underscore as equal, because people mix them up.
    /// </summary>
    public static int Distance(string one, string other)
    {
        var beforeLast = new int[other.Length + 1];
        var last = new int[other.Length + 1];
        var current = new int[other.Length + 1];
        for (var j = 0; j <= other.Length; j++)
        {
            last[j] = j;
        }

        for (var i = 1; i <= one.Length; i++)
        {
            current[0] = i;
            for (var j = 1; j <= other.Length; j++)
            {
                var replace = last[j - 1] + (Same(one[i - 1], other[j - 1]) ? 0 : 1);
                current[j] = Math.Min(replace, 1 + Math.Min(last[j], current[j - 1]));
                if (i > 1 && j > 1 && Same(one[i - 1], other[j - 2]) && Same(one[i - 2], other[j - 1]))
                {
                    current[j] = Math.Min(current[j], 1 + beforeLast[j - 2]);
                }
            }

            (beforeLast, last, current) = (last, current, beforeLast);
        }

        return last[other.Length];
    }

    private static bool Same(char one, char other) => Normalize(one) == Normalize(other);

    private static char Normalize(char c) => c == '_' ? '-' : char.ToLowerInvariant(c);
}
