using System.Text;
using Keva.Node.Base.Text;

namespace Keva.Cli.Commands.Shell;

/// <summary>
/// Splits a line into words as a POSIX shell does. Spaces separate words; quotes and backslashes keep text together. No other character has
/// a special meaning.
/// </summary>
internal static class ShellWords
{
    /// <summary>The words of a line, and the word that the user is typing at its end.</summary>
    /// <param name="Words">All words, including the one at the end of the line.</param>
    /// <param name="LastStart">
    /// The index at which the word at the end of the line begins. If the line ends with a space, this is the length of the line.
    /// </param>
    /// <param name="OpenQuote">The quote that is not closed; null if all quotes are closed.</param>
    public sealed record Parsed(IReadOnlyList<string> Words, int LastStart, char? OpenQuote);

    public static Parsed Split(string line)
    {
        var words = new List<string>();
        var word = new StringBuilder();
        char? quote = null;
        var isInWord = false;
        var begin = line.Length;
        for (var i = 0; i < line.Length; i++)
        {
            var c = line[i];
            if (quote is null && char.IsWhiteSpace(c))
            {
                if (isInWord)
                {
                    words.Add(word.ToString());
                    word.Clear();
                    isInWord = false;
                    begin = line.Length;
                }

                continue;
            }

            if (!isInWord)
            {
                isInWord = true;
                begin = i;
            }

            if (quote is null && (c is '\'' or '"'))
            {
                quote = c;
            }
            else if (c == quote)
            {
                quote = null;
            }
            else if (c == '\\' && quote != '\'' && i + 1 < line.Length && (quote is null || line[i + 1] is '"' or '\\'))
            {
                word.Append(line[++i]);
            }
            else
            {
                word.Append(c);
            }
        }

        if (isInWord)
        {
            words.Add(word.ToString());
        }

        return new Parsed(words, begin, quote);
    }

    /// <summary>Quotes a word if necessary, so that <see cref="Split"/> returns it as one word.</summary>
    public static string Quote(string word) => ShellWord.Quote(word);
}
