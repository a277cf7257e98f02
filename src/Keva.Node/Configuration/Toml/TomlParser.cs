using System.Text;

namespace Keva.Node.Configuration.Toml;

/// <summary>
/// Parses TOML, and supports all of version 1.0 (https://toml.io/en/v1.0.0). Time and memory are linear in the length of the document, and
/// nesting is limited. So no document can make the program hang or exhaust its stack.
/// </summary>
/// <remarks>docs/development/DECISIONS.md explains why no library does this job.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class TomlParser
{
    /// <summary>The maximum nesting depth of tables and arrays. The specification sets no limit.</summary>
    public const int MaxDepth = 128;

    private readonly TextCursor cursor;
    private readonly TomlTable root;

    private TomlParser(TextCursor cursor)
    {
        this.cursor = cursor;
        root = new TomlTable(cursor.Position, TomlTableDefinition.Header);
    }

    /// <summary>Reads a whole document.</summary>
    /// <param name="file">The file name to show in error messages and source positions.</param>
    /// <param name="utf8">The content of the file. A byte order mark is skipped.</param>
    /// <exception cref="ConfigurationSyntaxException">The document is not valid.</exception>
    public static TomlTable Parse(string file, ReadOnlySpan<byte> utf8) => new TomlParser(TextCursor.FromBytes(file, utf8)).ParseDocument();

    /// <inheritdoc cref="Parse(string, ReadOnlySpan{byte})"/>
    public static TomlTable Parse(string file, string text) => Parse(file, Encoding.UTF8.GetBytes(text));

    private TomlTable ParseDocument()
    {
        var section = new Section(root, Depth: 0);
        while (!cursor.AtEnd)
        {
            TomlLexer.SkipSpaces(cursor);
            if (cursor.Peek() == '[')
            {
                section = ParseHeader();
                TomlLexer.EndLine(cursor, "a table's header");
            }
            else if (cursor.Peek() is not ('#' or '\r' or '\n' or TextCursor.End))
            {
                ParseKeyValue(section.Table, section.Depth);
                TomlLexer.EndLine(cursor, "a value");
            }
            else
            {
                TomlLexer.EndLine(cursor, "white space");
            }
        }

        return root;
    }

    private Section ParseHeader()
    {
        var position = cursor.Position;
        cursor.Advance();
        var isArray = cursor.TryTake('[');
        var key = TomlLexer.ReadKey(cursor);
        if (!cursor.TryTake(']') || (isArray && !cursor.TryTake(']')))
        {
            throw cursor.Error($"{(isArray ? "]]" : "]")} must close the table's header here, not {cursor.DescribeNext()}");
        }

        // An array of tables counts as two levels: the array, and the table in it.
        RequireDepth(2 * key.Count, position);
        var table = isArray
            ? TomlDefinitions.OpenArrayElement(root, key, position)
            : TomlDefinitions.OpenTable(root, key, position);
        return new Section(table, 2 * key.Count);
    }

    private void ParseKeyValue(TomlTable table, int depth)
    {
        var key = TomlLexer.ReadKey(cursor);
        if (!cursor.TryTake('='))
        {
            throw cursor.Error($"= must follow the key '{key[^1].Name}' here, not {cursor.DescribeNext()}");
        }

        TomlLexer.SkipSpaces(cursor);
        var innermost = depth + key.Count;
        RequireDepth(innermost, key[0].Position);
        TomlDefinitions.Define(table, key, ParseValue(innermost));
    }

    private TomlValue ParseValue(int depth) => cursor.Peek() switch
    {
        '"' or '\'' => TomlStringReader.Read(cursor),
        '[' => ParseArray(depth + 1),
        '{' => ParseInlineTable(depth + 1),
        _ => ParseToken(),
    };

    private TomlArray ParseArray(int depth)
    {
        var array = new TomlArray(cursor.Position, isOfTables: false);
        RequireDepth(depth, array.Position);
        cursor.Advance();
        TomlLexer.SkipBlankLines(cursor);
        while (!cursor.TryTake(']'))
        {
            if (cursor.AtEnd)
            {
                throw NotClosed(array, ']');
            }

            array.Add(ParseValue(depth));
            TomlLexer.SkipBlankLines(cursor);
            if (cursor.TryTake(','))
            {
                TomlLexer.SkipBlankLines(cursor);
            }
            else if (cursor.Peek() != ']')
            {
                throw cursor.AtEnd
                    ? NotClosed(array, ']')
                    : cursor.Error($", or ] must follow an array's value, not {cursor.DescribeNext()}");
            }
        }

        return array;
    }

    private TomlTable ParseInlineTable(int depth)
    {
        var table = new TomlTable(cursor.Position, TomlTableDefinition.Header);
        RequireDepth(depth, table.Position);
        cursor.Advance();
        TomlLexer.SkipSpaces(cursor);
        if (!cursor.TryTake('}'))
        {
            do
            {
                TomlLexer.SkipSpaces(cursor);
                RequireMember(table);
                ParseKeyValue(table, depth);
                TomlLexer.SkipSpaces(cursor);
            }
            while (cursor.TryTake(','));
            if (!cursor.TryTake('}'))
            {
                throw cursor.AtEnd || TomlLexer.IsNewline(cursor) || cursor.Peek() == '#'
                    ? NotClosed(table, '}')
                    : cursor.Error($", or }} must follow an inline table's value, not {cursor.DescribeNext()}");
            }
        }

        table.Definition = TomlTableDefinition.Inline;
        return table;
    }

    private void RequireMember(TomlTable table)
    {
        if (cursor.Peek() == '}')
        {
            throw cursor.Error("an inline table must not end with a comma");
        }

        if (cursor.AtEnd || TomlLexer.IsNewline(cursor) || cursor.Peek() == '#')
        {
            throw NotClosed(table, '}');
        }
    }

    /// <summary>Reads a boolean, number, date or time. These are the values that are written without quotes or brackets.</summary>
    private TomlValue ParseToken()
    {
        var position = cursor.Position;
        var start = cursor.Offset;
        SkipTokenCharacters();
        if (cursor.Offset == start)
        {
            throw cursor.Error($"a value must stand here, not {cursor.DescribeNext()}");
        }

        if (TomlDateTimeReader.IsDateOnly(cursor.TextSince(start))
            && cursor.Peek() == ' ' && cursor.Peek(1) is >= '0' and <= '9')
        {
            cursor.Advance();
            SkipTokenCharacters();
        }

        var token = cursor.TextSince(start);
        return token switch
        {
            "true" => new TomlBoolean(true, position),
            "false" => new TomlBoolean(false, position),
            _ when TomlDateTimeReader.IsDateOrTime(token) => TomlDateTimeReader.Read(token, position),
            _ => TomlNumberReader.Read(token, position),
        };
    }

    private void SkipTokenCharacters()
    {
        while (cursor.Peek() is >= 0 and < 128 and var c && (char.IsAsciiLetterOrDigit((char)c) || c is '+' or '-' or '_' or '.' or ':'))
        {
            cursor.Advance();
        }
    }

    private static void RequireDepth(int depth, SourcePosition position)
    {
        if (depth > MaxDepth)
        {
            throw new ConfigurationSyntaxException(position, $"tables and arrays are nested more than {MaxDepth} levels deep here");
        }
    }

    private static ConfigurationSyntaxException NotClosed(TomlValue value, char closing) => new(
        value.Position,
        closing == ']' ? "this array is not closed: ] is missing" : "this inline table is not closed on its line: } is missing");

    /// <summary>The table to which the keys after a header belong.</summary>
    private readonly record struct Section(TomlTable Table, int Depth);
}
