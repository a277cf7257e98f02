namespace Keva.Node.Configuration.Toml;

/// <summary>Reads the basic parts of TOML: white space, newlines, comments and keys.</summary>
internal static class TomlLexer
{
    public static bool IsNewline(TextCursor cursor) =>
        cursor.Peek() == '\n' || (cursor.Peek() == '\r' && cursor.Peek(1) == '\n');

    public static bool TryTakeNewline(TextCursor cursor)
    {
        if (!IsNewline(cursor))
        {
            return false;
        }

        cursor.TryTake('\r');
        cursor.Advance();
        return true;
    }

    public static void SkipSpaces(TextCursor cursor)
    {
        while (cursor.Peek() is ' ' or '\t')
        {
            cursor.Advance();
        }
    }

    /// <summary>Skips white space, newlines and comments, as allowed inside an array.</summary>
    public static void SkipBlankLines(TextCursor cursor)
    {
        do
        {
            SkipSpaces(cursor);
            SkipComment(cursor);
        }
        while (TryTakeNewline(cursor));
    }

    public static void SkipComment(TextCursor cursor)
    {
        if (cursor.Peek() != '#')
        {
            return;
        }

        while (!cursor.AtEnd && !IsNewline(cursor))
        {
            RefuseControlCharacter(cursor, "a comment");
            cursor.Advance();
        }
    }

    /// <summary>Reads the rest of a line, which may contain only a comment.</summary>
    public static void EndLine(TextCursor cursor, string after)
    {
        SkipSpaces(cursor);
        SkipComment(cursor);
        if (!cursor.AtEnd && !TryTakeNewline(cursor))
        {
            throw cursor.Error(cursor.Peek() == '\r'
                ? TextCursor.LoneCarriageReturn
                : $"{cursor.DescribeNext()} does not belong behind {after}"
                    + (cursor.Peek() == ',' && cursor.Peek(1) is >= '0' and <= '9' ? TextCursor.CommaInNumber : "; a new line is needed"));
        }
    }

    public static void RefuseControlCharacter(TextCursor cursor, string inside)
    {
        var c = cursor.Peek();
        if (c is (< 0x20 and not '\t') or 0x7F)
        {
            throw cursor.Error(c == '\r'
                ? TextCursor.LoneCarriageReturn
                : $"the control character U+{c:X4} is not allowed in {inside}");
        }
    }

    /// <summary>Reads a key of one or more parts: <c>a."b c".'d'</c>.</summary>
    public static List<TomlKeySegment> ReadKey(TextCursor cursor)
    {
        var parts = new List<TomlKeySegment>();
        do
        {
            SkipSpaces(cursor);
            parts.Add(ReadKeySegment(cursor));
            SkipSpaces(cursor);
        }
        while (cursor.TryTake('.'));
        return parts;
    }

    private static TomlKeySegment ReadKeySegment(TextCursor cursor)
    {
        var position = cursor.Position;
        if (cursor.Peek() is '"' or '\'')
        {
            if (cursor.Peek(1) == cursor.Peek() && cursor.Peek(2) == cursor.Peek())
            {
                throw cursor.Error("a key cannot be a multi-line string");
            }

            return new TomlKeySegment(TomlStringReader.ReadSingleLine(cursor), position);
        }

        var start = cursor.Offset;
        while (IsBareKeyCharacter(cursor.Peek()))
        {
            cursor.Advance();
        }

        return cursor.Offset > start
            ? new TomlKeySegment(cursor.TextSince(start), position)
            : throw cursor.Error(
                $"a key must stand here, not {cursor.DescribeNext()}; keys of other characters than A-Z a-z 0-9 _ - need quotes");
    }

    private static bool IsBareKeyCharacter(int c) => c is >= 0 and < 128 && (char.IsAsciiLetterOrDigit((char)c) || c is '_' or '-');
}

/// <summary>One part of a dotted key, without its quotes.</summary>
internal readonly record struct TomlKeySegment(string Name, SourcePosition Position);
