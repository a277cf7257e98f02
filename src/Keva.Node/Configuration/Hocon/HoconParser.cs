namespace Keva.Node.Configuration.Hocon;

/// <summary>
/// Parses one file into nodes. <see cref="HoconResolver"/> later resolves the substitutions, and does the merges of objects that depend on
/// them.
/// </summary>
internal sealed class HoconParser
{
    private readonly TextCursor cursor;
    private readonly HoconSource source;
    private readonly HoconIncludes includes;
    private readonly IReadOnlyList<string> includedAt;

    private HoconParser(HoconSource source, HoconIncludes includes, IReadOnlyList<string> includedAt)
    {
        cursor = TextCursor.FromBytes(source.Name, source.Utf8.Span);
        this.source = source;
        this.includes = includes;
        this.includedAt = includedAt;
    }

    /// <summary>
    /// Parses a file. If another file includes this file, the content belongs at the path <paramref name="includedAt"/>. Otherwise it
    /// belongs at the root.
    /// </summary>
    public static ObjectNode Parse(HoconSource source, HoconIncludes includes, IReadOnlyList<string>? includedAt = null) =>
        new HoconParser(source, includes, includedAt ?? []).ParseFile();

    private ObjectNode ParseFile()
    {
        HoconLexer.SkipBlank(cursor);
        var root = new ObjectNode(cursor.Position);
        if (cursor.Peek() == '[')
        {
            throw cursor.Error("this file holds an array; settings need an object");
        }

        var location = new TreeLocation([], IsAddressable: true, Depth: 0);
        if (cursor.TryTake('{'))
        {
            ParseFields(root, location, isClosedByBrace: true);
            HoconLexer.SkipBlank(cursor);
            if (!cursor.AtEnd)
            {
                throw cursor.Error($"nothing can follow the closing brace of the file, but {cursor.DescribeNext()} does");
            }
        }
        else
        {
            ParseFields(root, location, isClosedByBrace: false);
        }

        return root;
    }

    /// <summary>Parses fields and includes up to and including the closing brace, or to the end of the file.</summary>
    private void ParseFields(ObjectNode target, TreeLocation location, bool isClosedByBrace)
    {
        HoconLexer.SkipBlank(cursor);
        while (!TryEndFields(target, isClosedByBrace))
        {
            ParseField(target, location);
            var isSeparated = HoconLexer.SkipBlank(cursor);
            if (cursor.TryTake(','))
            {
                isSeparated = true;
                HoconLexer.SkipBlank(cursor);
            }

            if (!isSeparated && !cursor.AtEnd && cursor.Peek() != '}')
            {
                throw cursor.Error($"a comma or a new line must separate fields; {cursor.DescribeNext()} stands here");
            }
        }
    }

    private bool TryEndFields(ObjectNode target, bool isClosedByBrace)
    {
        if (cursor.AtEnd)
        {
            return !isClosedByBrace
                ? true
                : throw new ConfigurationSyntaxException(target.Position, "this object is not closed: } is missing");
        }

        if (cursor.Peek() == '}' && !isClosedByBrace)
        {
            throw cursor.Error("this } has no matching {");
        }

        return cursor.TryTake('}');
    }

    private void ParseField(ObjectNode target, TreeLocation location)
    {
        var position = cursor.Position;
        if (AtInclude())
        {
            ParseInclude(target, location);
            return;
        }

        var path = HoconLexer.ReadPath(cursor);
        if (path.Count == 0)
        {
            throw cursor.Error(cursor.Peek() switch
            {
                ',' => "a comma stands where a key belongs",
                '$' => "a key cannot be a substitution",
                _ => $"a key must stand here, not {cursor.DescribeNext()}; if this is the key, put it in quotes",
            });
        }

        var inner = location.Child(path);
        RequireDepth(inner.Depth, position);
        HoconLexer.SkipBlank(cursor);
        var isAppend = cursor.StartsWith("+=");
        if (isAppend)
        {
            cursor.Advance(2);
        }
        else if (!cursor.TryTake('=') && !cursor.TryTake(':') && cursor.Peek() != '{')
        {
            throw new ConfigurationSyntaxException(
                position,
                $"= must follow the key '{HoconPath.Render(path)}', not {cursor.DescribeNext()}"
                    + (path[0] is [>= '0' and <= '9', ..] ? TextCursor.CommaInNumber : ""));
        }

        HoconLexer.SkipBlank(cursor);
        var value = ParseValue(isAppend ? inner.InsideArray() : inner, $"the key '{HoconPath.Render(path)}'");
        for (var i = 0; i < path.Count - 1; i++)
        {
            target = target.OpenChild(path[i], position);
        }

        target.Assign(path[^1], isAppend ? new AppendNode(value.Position, value) : value);
    }

    private HoconNode ParseValue(TreeLocation location, string owner)
    {
        var position = cursor.Position;
        var parts = new List<ConcatenationPart>();
        while (true)
        {
            var space = HoconLexer.TakeSpaces(cursor);
            if (ParsePart(location) is not { } part)
            {
                break;
            }

            parts.Add(new ConcatenationPart(parts.Count == 0 ? "" : space, part));
        }

        if (!cursor.AtEnd && cursor.Peek() is not ('\n' or ',' or '}' or ']') && !HoconLexer.AtComment(cursor))
        {
            throw cursor.Error($"{cursor.DescribeNext()} must stand in quotes to be part of a value");
        }

        return parts.Count switch
        {
            0 => throw new ConfigurationSyntaxException(position, $"{owner} has no value"),
            1 => parts[0].Node,
            _ when parts.TrueForAll(part => part.Node is ScalarNode) => Join(parts, position),
            _ => new ConcatenationNode(position, parts),
        };
    }

    private static ScalarNode Join(List<ConcatenationPart> parts, SourcePosition position)
    {
        var text = string.Concat(parts.Select(part => part.Space + ((ScalarNode)part.Node).Value.Text));
        return new ScalarNode(new HoconScalar(HoconScalarKind.String, text, position));
    }

    /// <summary>Parses one part of a value. Returns null if the next character does not begin a part.</summary>
    private HoconNode? ParsePart(TreeLocation location)
    {
        var position = cursor.Position;
        switch (cursor.Peek())
        {
            case '"':
                return new ScalarNode(new HoconScalar(HoconScalarKind.String, HoconLexer.ReadQuoted(cursor), position));
            case '{':
                var inner = location.Inside();
                RequireDepth(inner.Depth, position);
                cursor.Advance();
                var parsed = new ObjectNode(position);
                ParseFields(parsed, inner, isClosedByBrace: true);
                return parsed;
            case '[':
                return ParseArray(location.InsideArray());
            case '$':
                return ParseSubstitution();
            default:
                var text = HoconLexer.TakeUnquoted(cursor);
                return text.Length == 0 ? null : new ScalarNode(new HoconScalar(KindOf(text), text, position));
        }
    }

    private ArrayNode ParseArray(TreeLocation location)
    {
        var position = cursor.Position;
        RequireDepth(location.Depth, position);
        cursor.Advance();
        var items = new List<HoconNode>();
        HoconLexer.SkipBlank(cursor);
        while (!cursor.TryTake(']'))
        {
            if (cursor.AtEnd)
            {
                throw new ConfigurationSyntaxException(position, "this array is not closed: ] is missing");
            }

            items.Add(ParseValue(location, "an element of this array"));
            var isSeparated = HoconLexer.SkipBlank(cursor);
            if (cursor.TryTake(','))
            {
                isSeparated = true;
                HoconLexer.SkipBlank(cursor);
            }

            if (!isSeparated && !cursor.AtEnd && cursor.Peek() != ']')
            {
                throw cursor.Error($"a comma or a new line must separate elements; {cursor.DescribeNext()} stands here");
            }
        }

        return new ArrayNode(position, items);
    }

    private SubstitutionNode ParseSubstitution()
    {
        var position = cursor.Position;
        cursor.Advance();
        if (!cursor.TryTake('{'))
        {
            throw new ConfigurationSyntaxException(position, "$ begins a substitution, ${path}; to write a $ as text, put it in quotes");
        }

        var isOptional = cursor.TryTake('?');
        HoconLexer.TakeSpaces(cursor);
        var path = HoconLexer.ReadPath(cursor);
        if (path.Count == 0 || cursor.Peek() != '}')
        {
            throw cursor.Error(cursor.Peek() == '$'
                ? "a substitution cannot stand inside another"
                : $"a substitution is ${{path}} or ${{?path}}; {cursor.DescribeNext()} does not fit here");
        }

        cursor.Advance();
        RequireDepth(path.Count, position);
        return new SubstitutionNode(position, path, isOptional, includedAt);
    }

    private bool AtInclude()
    {
        const string Word = "include";
        return cursor.StartsWith(Word) && !HoconLexer.IsUnquotedCharacter(cursor.Peek(Word.Length));
    }

    private void ParseInclude(ObjectNode target, TreeLocation location)
    {
        var position = cursor.Position;
        cursor.Advance("include".Length);
        HoconLexer.SkipBlank(cursor);
        var name = ParseIncludeName(position, isInsideRequired: false);
        if (!location.IsAddressable)
        {
            throw new ConfigurationSyntaxException(position, "include is not supported inside an array");
        }

        target.MergeFrom(includes.Include(source, name, [.. includedAt, .. location.Path], position));
    }

    /// <summary>Parses <c>"name"</c>, <c>file("name")</c>, <c>required("name")</c> or <c>required(file("name"))</c>.</summary>
    private string ParseIncludeName(SourcePosition position, bool isInsideRequired)
    {
        if (cursor.Peek() == '"')
        {
            return HoconLexer.ReadQuoted(cursor);
        }

        if (cursor.StartsWith("url(") || cursor.StartsWith("classpath("))
        {
            throw new ConfigurationSyntaxException(
                position, "include url(…) and include classpath(…) are not supported; include \"file\" is");
        }

        var isRequired = !isInsideRequired && cursor.StartsWith("required(");
        if (!isRequired && !cursor.StartsWith("file("))
        {
            throw new ConfigurationSyntaxException(
                position,
                "include must be followed by the name of a file in quotes; for a key with this name, write \"include\" in quotes");
        }

        cursor.Advance(isRequired ? "required(".Length : "file(".Length);
        HoconLexer.SkipBlank(cursor);
        if (!isRequired && cursor.Peek() != '"')
        {
            throw cursor.Error($"the name of a file in quotes must stand here, not {cursor.DescribeNext()}");
        }

        var name = ParseIncludeName(position, isInsideRequired: true);
        HoconLexer.SkipBlank(cursor);
        return cursor.TryTake(')') ? name : throw cursor.Error($") must close the include, not {cursor.DescribeNext()}");
    }

    /// <summary>If an unquoted text is the whole value, it has the type that it would have in JSON.</summary>
    private static HoconScalarKind KindOf(string text) => text switch
    {
        "true" or "false" => HoconScalarKind.Boolean,
        "null" => HoconScalarKind.Null,
        _ when IsJsonNumber(text) => HoconScalarKind.Number,
        _ => HoconScalarKind.String,
    };

    private static bool IsJsonNumber(ReadOnlySpan<char> text)
    {
        text = text[0] == '-' ? text[1..] : text;
        var whole = TakeDigits(ref text);
        if (whole.Length == 0 || (whole.Length > 1 && whole[0] == '0'))
        {
            return false;
        }

        if (text.Length > 0 && text[0] == '.')
        {
            text = text[1..];
            if (TakeDigits(ref text).Length == 0)
            {
                return false;
            }
        }

        if (text.Length > 0 && text[0] is 'e' or 'E')
        {
            text = text[1..];
            text = text.Length > 0 && text[0] is '+' or '-' ? text[1..] : text;
            if (TakeDigits(ref text).Length == 0)
            {
                return false;
            }
        }

        return text.IsEmpty;
    }

    private static ReadOnlySpan<char> TakeDigits(ref ReadOnlySpan<char> text)
    {
        var length = text.IndexOfAnyExceptInRange('0', '9');
        var digits = length < 0 ? text : text[..length];
        text = text[digits.Length..];
        return digits;
    }

    private static void RequireDepth(int depth, SourcePosition position)
    {
        if (depth > HoconReader.MaxDepth)
        {
            throw new ConfigurationSyntaxException(
                position, $"objects and arrays are nested more than {HoconReader.MaxDepth} levels deep here");
        }
    }

    /// <summary>The position of a value in the tree.</summary>
    /// <param name="Path">The keys that lead from the root of this file to the value.</param>
    /// <param name="IsAddressable">False inside an array, because no path leads into an array.</param>
    /// <param name="Depth">The number of levels above the value.</param>
    private readonly record struct TreeLocation(IReadOnlyList<string> Path, bool IsAddressable, int Depth)
    {
        public TreeLocation Child(IReadOnlyList<string> path) =>
            new(IsAddressable && Depth + path.Count <= HoconReader.MaxDepth ? [.. Path, .. path] : Path, IsAddressable, Depth + path.Count);

        public TreeLocation Inside() => this with { Depth = Depth + 1 };

        public TreeLocation InsideArray() => new(Path, IsAddressable: false, Depth + 1);
    }
}
