using System.Globalization;
using System.Text;

namespace Keva.Node.Configuration.Hocon;

/// <summary>Reads the basic parts of HOCON: white space, comments, strings and paths.</summary>
internal static class HoconLexer
{
    /// <summary>The specification's "forbidden characters" of unquoted strings.</summary>
    private const string ReservedCharacters = "$\"{}[]:=,+#`^?!@*&\\";

    /// <summary>
    /// Whether the character is white space. HOCON has more white space characters than JSON. The end of the text does not count as white
    /// space.
    /// </summary>
    public static bool IsWhitespace(int c) => c switch
    {
        TextCursor.End => false,
        ' ' or '\t' or '\n' or '\v' or '\f' or '\r' or (>= 0x1C and <= 0x1F) or 0xFEFF => true,
        < 0x80 => false,
        _ => char.GetUnicodeCategory((char)c)
            is UnicodeCategory.SpaceSeparator or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator,
    };

    /// <summary>Whether an unquoted string may contain the character. (It may not contain two slashes in a row.)</summary>
    public static bool IsUnquotedCharacter(int c) =>
        c != TextCursor.End && !IsWhitespace(c) && !ReservedCharacters.Contains((char)c, StringComparison.Ordinal);

    /// <summary>Consumes and returns white space, but stops at the end of the line.</summary>
    public static string TakeSpaces(TextCursor cursor)
    {
        var start = cursor.Offset;
        while (cursor.Peek() != '\n' && IsWhitespace(cursor.Peek()))
        {
            RefuseLoneCarriageReturn(cursor);
            cursor.Advance();
        }

        return cursor.TextSince(start);
    }

    public static bool AtComment(TextCursor cursor) => cursor.Peek() == '#' || (cursor.Peek() == '/' && cursor.Peek(1) == '/');

    /// <summary>Skips white space, newlines and comments.</summary>
    /// <returns>Whether a newline was among them.</returns>
    public static bool SkipBlank(TextCursor cursor)
    {
        var newline = false;
        while (true)
        {
            TakeSpaces(cursor);
            if (AtComment(cursor))
            {
                while (!cursor.AtEnd && cursor.Peek() != '\n')
                {
                    RefuseLoneCarriageReturn(cursor);
                    cursor.Advance();
                }
            }

            if (!cursor.TryTake('\n'))
            {
                return newline;
            }

            newline = true;
        }
    }

    /// <summary>
    /// Reads an unquoted string. Returns an empty string if the next character cannot be part of one. A plus sign is allowed only in the
    /// exponent of a number, as in JSON.
    /// </summary>
    public static string TakeUnquoted(TextCursor cursor)
    {
        var start = cursor.Offset;
        while (true)
        {
            var c = cursor.Peek();
            var isPlusOfExponent = c == '+'
                && cursor.Peek(1) is >= '0' and <= '9'
                && cursor.Offset > start
                && IsMantissaWithE(cursor.TextSince(start));
            if (AtComment(cursor) || (!IsUnquotedCharacter(c) && !isPlusOfExponent))
            {
                return cursor.TextSince(start);
            }

            cursor.Advance();
        }
    }

    /// <summary>Reads a quoted or triple-quoted string. The cursor must be at the first quote.</summary>
    public static string ReadQuoted(TextCursor cursor)
    {
        var start = cursor.Position;
        if (cursor.StartsWith("\"\"\""))
        {
            return ReadTripleQuoted(cursor, start);
        }

        cursor.Advance();
        var text = new StringBuilder();
        while (!cursor.TryTake('"'))
        {
            switch (cursor.Peek())
            {
                case TextCursor.End or '\n':
                    throw new ConfigurationSyntaxException(start, "this string is not closed: \" is missing at the end of it");
                case '\\':
                    ReadEscape(cursor, text);
                    break;
                case < 0x20 and var c:
                    throw cursor.Error($"the control character U+{c:X4} is not allowed in a quoted string; write \\u{c:X4}");
                default:
                    text.Append((char)cursor.Peek());
                    cursor.Advance();
                    break;
            }
        }

        RefuseLoneSurrogates(text, start);
        return text.ToString();
    }

    /// <summary>
    /// Reads the path of a key or a substitution, up to the first character that cannot belong to a path. Dots outside of quotes separate
    /// the elements. White space between words is kept; white space around the whole path is dropped.
    /// </summary>
    public static List<string> ReadPath(TextCursor cursor)
    {
        var start = cursor.Position;
        var elements = new List<string>();
        var element = new StringBuilder();
        var isPresent = false;
        var pendingSpace = "";
        while (true)
        {
            if (cursor.Peek() == '"')
            {
                element.Append(pendingSpace).Append(ReadQuoted(cursor));
                isPresent = true;
            }
            else if (TakeUnquoted(cursor) is { Length: > 0 } run)
            {
                element.Append(pendingSpace);
                foreach (var c in run)
                {
                    if (c != '.')
                    {
                        element.Append(c);
                        isPresent = true;
                        continue;
                    }

                    CloseElement(elements, element, isPresent, start);
                    isPresent = false;
                }
            }
            else
            {
                break;
            }

            pendingSpace = TakeSpaces(cursor);
        }

        if (elements.Count > 0 || isPresent)
        {
            CloseElement(elements, element, isPresent, start);
        }

        return elements;
    }

    /// <summary>
    /// Refuses a carriage return, unless it is at the end of a line or of the file. In those two places it counts as white space.
    /// </summary>
    private static void RefuseLoneCarriageReturn(TextCursor cursor)
    {
        if (cursor.Peek() == '\r' && cursor.Peek(1) is not ('\n' or '\r' or TextCursor.End))
        {
            throw cursor.Error(TextCursor.LoneCarriageReturn);
        }
    }

    private static void CloseElement(List<string> elements, StringBuilder element, bool isPresent, SourcePosition start)
    {
        if (!isPresent)
        {
            throw new ConfigurationSyntaxException(start, "a path has an empty element; for an empty name, write \"\"");
        }

        elements.Add(element.ToString());
        element.Clear();
    }

    private static bool IsMantissaWithE(string text) =>
        text[^1] is 'e' or 'E'
        && text.Length > 1
        && (text[0] == '-' || char.IsAsciiDigit(text[0]))
        && char.IsAsciiDigit(text[^2])
        && text.AsSpan(1, text.Length - 2).IndexOfAnyExcept("0123456789.") < 0;

    private static string ReadTripleQuoted(TextCursor cursor, SourcePosition start)
    {
        cursor.Advance(3);
        var from = cursor.Offset;
        while (!cursor.StartsWith("\"\"\""))
        {
            if (cursor.AtEnd)
            {
                throw new ConfigurationSyntaxException(start, "this string is not closed: \"\"\" is missing at the end of it");
            }

            cursor.Advance();
        }

        // If there are more than three quotes, only the last three close the string. The other quotes are part of the string.
        while (cursor.Peek() == '"')
        {
            cursor.Advance();
        }

        return cursor.TextSince(from)[..^3];
    }

    private static void ReadEscape(TextCursor cursor, StringBuilder text)
    {
        var start = cursor.Position;
        cursor.Advance();
        if (cursor.TryTake('u'))
        {
            var from = cursor.Offset;
            for (var i = 0; i < 4; i++)
            {
                if (cursor.Peek() is not (>= 0 and < 128 and var c) || !char.IsAsciiHexDigit((char)c))
                {
                    throw new ConfigurationSyntaxException(start, "\\u must be followed by 4 hexadecimal digits");
                }

                cursor.Advance();
            }

            text.Append((char)ushort.Parse(cursor.TextSince(from), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture));
            return;
        }

        text.Append(cursor.Peek() switch
        {
            '"' => '"',
            '\\' => '\\',
            '/' => '/',
            'b' => '\b',
            'f' => '\f',
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            _ => throw new ConfigurationSyntaxException(
                start,
                $"a backslash before {cursor.DescribeNext()} means nothing in a quoted string; write \\\\ for a backslash"),
        });
        cursor.Advance();
    }

    /// <summary>Refuses a lone surrogate. An escape sequence can produce one, but UTF-8 cannot represent it.</summary>
    private static void RefuseLoneSurrogates(StringBuilder text, SourcePosition start)
    {
        for (var i = 0; i < text.Length; i++)
        {
            if (char.IsHighSurrogate(text[i]) && i + 1 < text.Length && char.IsLowSurrogate(text[i + 1]))
            {
                i++;
            }
            else if (char.IsSurrogate(text[i]))
            {
                throw new ConfigurationSyntaxException(start, $"\\u{(int)text[i]:X4} is half a character; both halves must be written");
            }
        }
    }
}
