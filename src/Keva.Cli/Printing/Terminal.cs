using System.Buffers;
using System.Globalization;
using System.Text;

namespace Keva.Cli.Printing;

/// <summary>Prints results to the standard output and errors to the standard error. Each error takes one line.</summary>
internal static class Terminal
{
    /// <summary>Whether errors begin with the mark that gives them the priority "err" in systemd's journal.</summary>
    public static bool MarksErrorsForJournal { get; set; }

    public static void Line(string text) => Console.Out.WriteLine(Console.IsOutputRedirected ? text : Sanitize(text));

    /// <summary>
    /// Makes text safe for a terminal. Names and values may come from anybody, and may contain control characters that the terminal would
    /// execute.
    /// </summary>
    internal static string Sanitize(string text) =>
        Escape(text.ReplaceLineEndings("\n"), static c => char.IsControl(c) && c is not ('\n' or '\t'));

    /// <summary>Escapes control characters such as tabs and newlines, so that the text stays on one line and within its column.</summary>
    public static string OneLine(string text) => text.Any(char.IsControl) ? Escape(text, char.IsControl) : text;

    /// <summary>Converts bytes to text. Bytes that are not UTF-8 are shown as hexadecimal escapes.</summary>
    public static string TextOf(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder();
        while (!bytes.IsEmpty)
        {
            var isText = Rune.DecodeFromUtf8(bytes, out var rune, out var length) == OperationStatus.Done;
            text.Append(isText
                ? rune.ToString()
                : string.Concat(bytes[..length].ToArray().Select(one => string.Create(CultureInfo.InvariantCulture, $"\\x{one:x2}"))));
            bytes = bytes[length..];
        }

        return text.ToString();
    }

    public static void Error(string sentence) =>
        Console.Error.WriteLine($"{(MarksErrorsForJournal ? "<3>" : "")}keva: {sentence.ReplaceLineEndings(" ")}");

    private static string Escape(string text, Func<char, bool> needsEscape) => string.Concat(
        text.Select(c => needsEscape(c) ? string.Create(CultureInfo.InvariantCulture, $"\\x{(int)c:x2}") : c.ToString()));
}
