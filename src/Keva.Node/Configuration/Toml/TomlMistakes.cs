using System.Globalization;
using Tomlyn.Parsing;
using Tomlyn.Syntax;

namespace Keva.Node.Configuration.Toml;

/// <summary>Rewords Tomlyn's errors. Tomlyn's own messages quote the file, which may contain secrets such as the gossip key.</summary>
internal static class TomlMistakes
{
    public const string Backslash = @"this string contains an unknown escape; write \\ for a backslash, or use single quotes";

    private const string NotANumber = "this is not a valid number; with a unit, or as text, it must stand in quotes";

    /// <summary>
    /// Errors that Tomlyn also reports for valid TOML: U+FFFD, a leap second, or a space between a backslash and the end of its line.
    /// Tomlyn's tree is complete despite these errors, and Keva checks encodings, dates and escapes itself.
    /// </summary>
    private static readonly string[] Ignored =
        ["Invalid UTF-16", "Invalid format of date", "Unable to parse the date", @"Invalid escape `\`"];

    /// <summary>Returns the first mistake in the file, or null if there is none.</summary>
    public static (TextPosition Start, string Problem)? FindFirst(string text, DocumentSyntax syntax, TomlLexer lexer)
    {
        // The diagnostics list the parser's errors, and then the lexer's. Later errors of the parser may have no position.
        var inToken = lexer.Errors.FirstOrDefault(error => !Array.Exists(Ignored, start => Begins(error, start)));
        var inGrammar = syntax.Diagnostics.Count > lexer.Errors.Count() ? syntax.Diagnostics[0] : null;
        var first = inGrammar is null || inToken?.Span.Offset <= inGrammar.Span.Offset ? inToken : inGrammar;
        if (first is null)
        {
            return null;
        }

        var rest = text.AsSpan(first.Span.Offset);
        if (rest is ['\r', ..])
        {
            return (first.Span.Start, TextCursor.LoneCarriageReturn);
        }

        var isAfterDigit = first.Span.Offset > 0 && char.IsAsciiDigit(text[first.Span.Offset - 1]);
        return (first.Span.Start, first == inToken ? DescribeToken(first) : DescribeGrammar(first, rest, isAfterDigit));
    }

    private static string DescribeToken(DiagnosticMessage error) => error switch
    {
        _ when Begins(error, "Invalid newline") || Begins(error, "Invalid End-Of-File") => "a string is not closed: a quote is missing",
        _ when Begins(error, "Invalid control") => "a string or a comment contains a control character",
        _ when Begins(error, "Unexpected escape") || Begins(error, "Invalid escape") || Begins(error, "Invalid Unicode") => Backslash,
        _ when Begins(error, "Unable to parse integer") || Ends(error, "64-bit signed integer 9223372036854775807") =>
            "this number does not fit into a 64-bit integer",
        _ => NotANumber,
    };

    /// <summary>Describes a token in the wrong place. <paramref name="rest"/> is the text from that token on.</summary>
    private static string DescribeGrammar(DiagnosticMessage error, ReadOnlySpan<char> rest, bool isAfterDigit) => rest switch
    {
        [var next and not '\n', ..] when IsInvisible(next) => $"the invisible character U+{(int)next:X4} does not belong here",
        _ when Begins(error, "Expecting `=`") => "= must follow the key; keys of other characters than A-Z a-z 0-9 _ - need quotes",
        _ when Ends(error, "a value") => rest switch
        {
            [] or ['\n' or ',' or ']' or '}', ..] => "a value is missing here",
            _ when rest.StartsWith("true", StringComparison.OrdinalIgnoreCase)
                || rest.StartsWith("false", StringComparison.OrdinalIgnoreCase) => "true and false must be written in lower case",
            _ => "this is not a TOML value; text must stand in quotes",
        },
        _ when Ends(error, "an array") => ", or ] must follow a value in an array",
        _ when error.Message.Contains("while parsing inline table", StringComparison.Ordinal) =>
            "an inline table must look like { a = 1, b = 2 }",
        _ when Ends(error, "`closebracket`)") || Ends(error, "`closebracketdouble`)") => "a header must look like [name] or [[name]]",
        _ when Ends(error, "`newline`") => rest switch
        {
            [',', >= '0' and <= '9', ..] => "',' does not belong behind a value" + TextCursor.CommaInNumber,
            [var next, ..] when isAfterDigit && (next == '.' || char.IsLetter(next)) => NotANumber,
            _ => "only a comment may follow a value or a header on its line",
        },
        _ => "a key must stand here; keys of other characters than A-Z a-z 0-9 _ - need quotes",
    };

    private static bool IsInvisible(char c) =>
        char.IsControl(c) || char.IsWhiteSpace(c) || char.GetUnicodeCategory(c) is UnicodeCategory.Format;

    private static bool Begins(DiagnosticMessage error, string start) => error.Message.StartsWith(start, StringComparison.Ordinal);

    private static bool Ends(DiagnosticMessage error, string end) => error.Message.EndsWith(end, StringComparison.Ordinal);
}
