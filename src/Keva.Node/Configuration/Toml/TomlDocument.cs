using System.Text.RegularExpressions;
using Tomlyn;
using Tomlyn.Parsing;
using Tomlyn.Syntax;

namespace Keva.Node.Configuration.Toml;

/// <summary>Parses a TOML file with Tomlyn, and converts Tomlyn's syntax tree into values that know their positions.</summary>
internal sealed partial class TomlDocument(string file)
{
    /// <summary>The maximum nesting depth of tables and arrays. The specification sets no limit, but the stack does.</summary>
    public const int MaxDepth = 128;

    private const string DateOutOfRange = "this date is out of range; write it in quotes";

    private static readonly string TooDeep = $"tables and arrays are nested more than {MaxDepth} levels deep here";
    private static readonly TomlSerializerOptions Options = new() { MaxDepth = MaxDepth };

    /// <summary>Matches each backslash in double quotes. The group is missing if TOML 1.0 has no such escape.</summary>
    [GeneratedRegex("""\\(?:(?<known>[btnfruU"\\])|(?<lineEnd>[ \t]*\n))?""", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Escapes { get; }

    /// <param name="file">The file name to show in error messages and source positions.</param>
    /// <param name="content">The bytes of the file.</param>
    /// <exception cref="ConfigurationSyntaxException">The document is not valid.</exception>
    public static TomlTable Parse(string file, ReadOnlySpan<byte> content)
    {
        // A string of several lines must have the same value on every system.
        var text = TextCursor.FromBytes(file, content).Text.Replace("\r\n", "\n", StringComparison.Ordinal);
        var document = new TomlDocument(file);

        // Tomlyn throws if the text ends within an escape.
        return document.ToTable(document.ToSyntax(text.EndsWith('\n') ? text : text + '\n'));
    }

    private DocumentSyntax ToSyntax(string text)
    {
        var lexer = TomlLexer.Create(text, new TomlLexerOptions { DecodeScalars = true });
        DocumentSyntax syntax;
        try
        {
            // Tomlyn's validation takes quadratic time, and quotes values. TomlDefinitions does that job.
            syntax = SyntaxParser.Parse(lexer, Options, validate: false);
        }
        catch (Exception failure) when (failure is TomlException or ArgumentOutOfRangeException)
        {
            // These exceptions have no position, but the lexer has stopped there. Unlike reading a value, reading a key never throws.
            lexer.Mode = TomlLexerMode.Key;
            lexer.MoveNext();
            throw Mistake(lexer.Current.Start.Line, lexer.Current.Start.Column, failure is TomlException ? TooDeep : DateOutOfRange);
        }

        return TomlMistakes.FindFirst(text, syntax, lexer) is var (start, problem)
            ? throw Mistake(start.Line, start.Column, problem)
            : syntax;

        // The end of the file belongs to the last line.
        ConfigurationSyntaxException Mistake(int line, int column, string message) =>
            new(new SourcePosition(file, Math.Min(line + 1, text.AsSpan().Count('\n')), column + 1), message);
    }

    private TomlTable ToTable(DocumentSyntax syntax)
    {
        var root = new TomlTable(new SourcePosition(file, 1, 1), TomlTableDefinition.Header);
        Define(root, syntax.KeyValues, depth: 0);
        foreach (var section in syntax.Tables)
        {
            var (key, position) = (ToKey(section.Name!), PositionOf(section.Span));

            // An array of tables counts as two levels: the array, and the table in it.
            var depth = RequireDepth(2 * key.Count, position);
            var table = section is TableArraySyntax
                ? TomlDefinitions.OpenArrayElement(root, key, position)
                : TomlDefinitions.OpenTable(root, key, position);
            Define(table, section.Items, depth);
        }

        return root;
    }

    private void Define(TomlTable table, IEnumerable<KeyValueSyntax> pairs, int depth)
    {
        foreach (var pair in pairs)
        {
            var key = ToKey(pair.Key!);
            TomlDefinitions.Define(table, key, ToValue(pair.Value!, RequireDepth(depth + key.Count, key[0].Position)));
        }
    }

    private List<TomlKeySegment> ToKey(KeySyntax key) => [ToSegment(key.Key!), .. key.DotKeys.Select(dotted => ToSegment(dotted.Key!))];

    private TomlKeySegment ToSegment(BareKeyOrStringValueSyntax name) =>
        new(name is BareKeySyntax bare ? bare.Key!.Text! : ToText((StringValueSyntax)name), PositionOf(name.Span));

    private TomlValue ToValue(ValueSyntax value, int depth)
    {
        var position = PositionOf(value.Span);
        switch (value)
        {
            case ArraySyntax list:
                RequireDepth(depth + 1, position);
                return new TomlArray(position, isOfTables: false, [.. list.Items.Select(item => ToValue(item.Value!, depth + 1))]);
            case InlineTableSyntax inline:
                var table = new TomlTable(position, TomlTableDefinition.Inline);
                Define(table, inline.Items.Select(item => item.KeyValue!), RequireDepth(depth + 1, position));
                return table;
            case StringValueSyntax text:
                return new TomlString(ToText(text), position);
            case IntegerValueSyntax integer:
                return new TomlInteger(integer.Value, position);
            case FloatValueSyntax number:
                return new TomlFloat(number.Value, position);
            case BooleanValueSyntax truth:
                return new TomlBoolean(truth.Value, position);
            default:
                return TomlDateTime.From(((DateTimeValueSyntax)value).Token!.Text!, position);
        }
    }

    /// <summary>
    /// Refuses the escapes <c>\e</c> and <c>\x</c> of TOML 1.1. With them, the mistakes <c>"C:\etc"</c> and <c>"C:\xdata"</c> would
    /// silently become other paths.
    /// </summary>
    private string ToText(StringValueSyntax text)
    {
        var token = text.Token!;
        if (token.TokenKind is TokenKind.String or TokenKind.StringMulti)
        {
            for (var escape = Escapes.Match(token.Text!); escape.Success; escape = escape.NextMatch())
            {
                if (!escape.Groups["known"].Success && !(escape.Groups["lineEnd"].Success && token.TokenKind is TokenKind.StringMulti))
                {
                    throw new ConfigurationSyntaxException(PositionOf(text.Span), TomlMistakes.Backslash);
                }
            }
        }

        return text.Value!;
    }

    private static int RequireDepth(int depth, SourcePosition position) =>
        depth <= MaxDepth ? depth : throw new ConfigurationSyntaxException(position, TooDeep);

    private SourcePosition PositionOf(SourceSpan span) => new(file, span.Start.Line + 1, span.Start.Column + 1);
}
