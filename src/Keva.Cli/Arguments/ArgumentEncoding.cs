using System.Text;
using System.Text.Unicode;
using Keva.Cli.Printing;

namespace Keva.Cli.Arguments;

/// <summary>
/// Checks that the command-line arguments have reached the program unchanged. .NET reads arguments as UTF-8 and replaces invalid bytes with
/// U+FFFD. Two different keys could then become the same key.
/// </summary>
internal static class ArgumentEncoding
{
    private const char Replacement = '\uFFFD';
    private const string RawArgumentsPath = "/proc/self/cmdline"; // proc(5)

    /// <summary>Returns what is wrong with the arguments; null if they have reached the program unchanged.</summary>
    public static string? Validate(IReadOnlyList<string> arguments)
    {
        var written = arguments.Any(argument => argument.Contains(Replacement, StringComparison.Ordinal))
            ? ReadRawArguments(arguments.Count)
            : null;
        for (var i = 0; i < arguments.Count; i++)
        {
            var isDoubtful = arguments[i].EnumerateRunes().Contains(Rune.ReplacementChar);
            if (isDoubtful && (written is null || !Utf8.IsValid(written[i])))
            {
                return $"'{(written is null ? arguments[i] : Terminal.TextOf(written[i]))}' is not UTF-8 text, but arguments must be; "
                    + "a value of any bytes can come from the standard input, as in 'keva kv set KEY - < FILE'";
            }
        }

        return null;
    }

    /// <summary>
    /// The original bytes of the last <paramref name="count"/> arguments of this process; null if the system does not provide them.
    /// </summary>
    private static byte[][]? ReadRawArguments(int count)
    {
        if (!File.Exists(RawArgumentsPath))
        {
            return null;
        }

        // Each argument ends with a zero byte.
        var all = new List<byte[]>();
        ReadOnlySpan<byte> rest = File.ReadAllBytes(RawArgumentsPath);
        for (var end = rest.IndexOf((byte)0); end >= 0; end = rest.IndexOf((byte)0))
        {
            all.Add(rest[..end].ToArray());
            rest = rest[(end + 1)..];
        }

        return all.Count >= count ? [.. all.TakeLast(count)] : null;
    }
}
