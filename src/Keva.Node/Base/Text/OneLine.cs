using System.Globalization;
using System.Text;

namespace Keva.Node.Base.Text;

/// <summary>Keeps an error message on one readable line, even if it quotes arbitrary text from a file or a command-line option.</summary>
internal static class OneLine
{
    private const int MaxLength = 500;

    public static string Format(string message)
    {
        if (message.Length <= MaxLength && !message.Any(char.IsControl))
        {
            return message;
        }

        var line = new StringBuilder();
        foreach (var c in TextTruncation.Truncate(message, MaxLength))
        {
            if (char.IsControl(c))
            {
                line.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:X4}");
            }
            else
            {
                line.Append(c);
            }
        }

        return message.Length > MaxLength ? line.Append('…').ToString() : line.ToString();
    }
}
