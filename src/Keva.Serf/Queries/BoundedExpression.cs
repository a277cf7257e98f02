using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;

namespace Keva.Serf.Queries;

/// <summary>
/// Compiles regular expressions from untrusted sources, such as users and other nodes. They run without backtracking, so a match takes time
/// in proportion to the length of the text. A compiled expression takes little memory.
/// </summary>
internal static class BoundedExpression
{
    /// <summary>The longest expression that is accepted.</summary>
    public const int MostLength = 512;

    /// <summary>
    /// The limit for the product of all repetition counts in an expression. RE2, which Serf agents use, has the same
    /// limit for each single count.
    /// </summary>
    public const int MostRepetitions = 1_000;

    private const string AnchoredFormat = @"\A(?:{0})\z";

    /// <summary>
    /// Returns false if the expression is malformed, is too long, exceeds <see cref="MostRepetitions"/>, or needs backtracking.
    /// </summary>
    /// <param name="expression">An expression that a user or another node wrote.</param>
    /// <param name="matchesWhole">Whether the expression must match the whole text, and not just a part of it.</param>
    /// <param name="compiled">The compiled expression, if the result is true.</param>
    public static bool TryCompile(string expression, bool matchesWhole, [NotNullWhen(true)] out Regex? compiled)
    {
        compiled = null;
        if (expression.Length > MostLength || Repetitions(expression) > MostRepetitions)
        {
            return false;
        }

        try
        {
            // Compile the expression alone first. Otherwise a stray closing parenthesis could close the group in which the code below wraps
            // the expression.
            compiled = Compile(expression);
            compiled = matchesWhole ? Compile(AnchoredFormat.Replace("{0}", expression, StringComparison.Ordinal)) : compiled;
            return true;
        }
        catch (Exception exception) when (exception is ArgumentException or NotSupportedException)
        {
            compiled = null;
            return false;
        }
    }

    private static Regex Compile(string expression) =>
        new(expression, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant, Regex.InfiniteMatchTimeout);

    /// <summary>
    /// Returns the product of all repetition counts, such as the 5 in <c>a{5}</c>. Compiling an expression makes one copy of the repeated
    /// part per repetition, so the counts of nested repetitions multiply.
    /// </summary>
    private static long Repetitions(string expression)
    {
        long product = 1;
        for (var i = expression.IndexOf('{', StringComparison.Ordinal);
            i >= 0 && product <= MostRepetitions;
            i = expression.IndexOf('{', i + 1))
        {
            var end = expression.IndexOf('}', i);
            if (end > i)
            {
                product *= Math.Max(1, MaxNumber(expression.AsSpan(i + 1, end - i - 1)));
            }
        }

        return product;
    }

    private static long MaxNumber(ReadOnlySpan<char> counts)
    {
        long max = 0, number = 0;
        foreach (var character in counts)
        {
            number = char.IsAsciiDigit(character) ? Math.Min(MostRepetitions + 1, number * 10 + (character - '0')) : 0;
            max = Math.Max(max, number);
        }

        return max;
    }
}
