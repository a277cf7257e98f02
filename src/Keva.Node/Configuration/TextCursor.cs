using System.Text;
using System.Text.Unicode;

namespace Keva.Node.Configuration;

/// <summary>
/// Reads the text of a file character by character, and counts lines and columns. It never moves back, so parsing takes linear time.
/// </summary>
internal sealed class TextCursor
{
    /// <summary>The value that <see cref="Peek"/> returns after the last character.</summary>
    public const int End = -1;

    /// <summary>
    /// Some old programs end lines with a carriage return alone. Such a file is refused, because it would be read as one line, and perhaps
    /// as one comment.
    /// </summary>
    public const string LoneCarriageReturn =
        "a carriage return must be followed by a line feed; save the file with the line ends of Unix or Windows";

    /// <summary>Appended to the error message if a number contains a comma.</summary>
    public const string CommaInNumber = "; a number is written without commas: 0.5 or 1000";

    private readonly string file;
    private readonly string text;
    private int offset;
    private int line = 1;
    private int column = 1;

    private TextCursor(string file, string text)
    {
        this.file = file;
        this.text = text;
    }

    public SourcePosition Position => new(file, line, column);

    public string Text => text;

    public int Offset => offset;

    public bool AtEnd => offset == text.Length;

    /// <summary>
    /// Returns a cursor at the beginning of a file in UTF-8. Files in UTF-16 are accepted if they have a byte order mark, because
    /// PowerShell and some editors write such files. The cursor skips the mark.
    /// </summary>
    /// <exception cref="ConfigurationSyntaxException">The bytes are neither valid UTF-8 nor valid UTF-16.</exception>
    public static TextCursor FromBytes(string file, ReadOnlySpan<byte> bytes) => bytes switch
    {
        [0xFF, 0xFE, .. var text] => FromUtf16(file, text, bigEndian: false),
        [0xFE, 0xFF, .. var text] => FromUtf16(file, text, bigEndian: true),
        [0xEF, 0xBB, 0xBF, .. var text] => FromUtf8(file, text),

        // A configuration file begins with an ASCII character. In UTF-16, one of that character's two bytes is zero.
        [0, _, ..] or [_, 0, ..] => throw new ConfigurationSyntaxException(
            new SourcePosition(file, 1, 1), "the file looks like UTF-16 without a byte order mark; save it as UTF-8"),
        _ => FromUtf8(file, bytes),
    };

    /// <summary>
    /// Returns a UTF-16 character, or <see cref="End"/>. <paramref name="ahead"/> says how many characters after the cursor to look.
    /// </summary>
    public int Peek(int ahead = 0) => offset + ahead < text.Length ? text[offset + ahead] : End;

    public bool StartsWith(string expected) => string.CompareOrdinal(text, offset, expected, 0, expected.Length) == 0;

    public void Advance()
    {
        var passed = text[offset++];
        if (passed == '\n')
        {
            line++;
            column = 1;
        }
        else if (!char.IsLowSurrogate(passed))
        {
            column++;
        }
    }

    public void Advance(int count)
    {
        for (var i = 0; i < count; i++)
        {
            Advance();
        }
    }

    public bool TryTake(char expected)
    {
        if (Peek() != expected)
        {
            return false;
        }

        Advance();
        return true;
    }

    /// <summary>Returns the text from <paramref name="start"/> up to the cursor.</summary>
    public string TextSince(int start) => text[start..offset];

    /// <summary>Describes the next character for a message: in quotes, or as U+XXXX if it is not visible.</summary>
    public string DescribeNext()
    {
        if (AtEnd)
        {
            return "the end of the file";
        }

        Rune.DecodeFromUtf16(text.AsSpan(offset), out var rune, out _);
        return rune.Value switch
        {
            '\n' => "the end of the line",
            '\r' when Peek(1) == '\n' => "the end of the line",
            _ when Rune.IsControl(rune) || Rune.IsWhiteSpace(rune) || rune.Value == 0xFEFF => $"U+{rune.Value:X4}",
            _ => $"'{rune}'",
        };
    }

    public ConfigurationSyntaxException Error(string problem) => new(Position, problem);

    private static TextCursor FromUtf16(string file, ReadOnlySpan<byte> utf16, bool bigEndian)
    {
        try
        {
            return new TextCursor(file, new UnicodeEncoding(bigEndian, byteOrderMark: false, throwOnInvalidBytes: true).GetString(utf16));
        }
        catch (DecoderFallbackException malformed)
        {
            throw new ConfigurationSyntaxException(
                new SourcePosition(file, 1, 1),
                "the file is marked as UTF-16, and is cut off or damaged; save it anew, as UTF-8",
                malformed);
        }
    }

    private static TextCursor FromUtf8(string file, ReadOnlySpan<byte> utf8)
    {
        // Refuse invalid bytes instead of replacing them. With a replacement character, a setting would have a value that the user did not
        // write.
        var characters = new char[utf8.Length];
        var status = Utf8.ToUtf16(utf8, characters, out var bytesRead, out var charactersWritten, replaceInvalidSequences: false);
        var cursor = new TextCursor(file, new string(characters, 0, charactersWritten));
        if (status != System.Buffers.OperationStatus.Done)
        {
            while (!cursor.AtEnd)
            {
                cursor.Advance();
            }

            throw cursor.Error($"byte 0x{utf8[bytesRead]:X2} is not UTF-8 here; save the file as UTF-8");
        }

        return cursor;
    }
}
