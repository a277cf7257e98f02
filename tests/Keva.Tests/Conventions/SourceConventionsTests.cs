using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Text;

namespace Keva.Tests.Conventions;

/// <summary>Conventions that no analyzer in the build checks.</summary>
[Trait(Tier.Name, Tier.Conventions)]
public sealed partial class SourceConventionsTests
{
    // The same as max_line_length in .editorconfig.
    private const int MaxLineLength = 140;

    [Theory]
    [InlineData("src")]
    [InlineData("tests", "simulator", "benchmarks", "test-apps")]
    public void All_namespaces_are_file_scoped(params string[] directories)
    {
        var files = directories
            .SelectMany(directory => Directory.GetFiles(Repository.PathOf(directory), "*.cs", SearchOption.AllDirectories))
            .ToArray();

        Assert.True(files.Length > 100, $"Only {files.Length} files are in {string.Join(", ", directories)}");
        Assert.DoesNotContain(files, path => HasBlockNamespace(File.ReadAllText(path)));
    }

    [Fact]
    public void The_namespace_check_detects_a_block_namespace()
    {
        Assert.False(HasBlockNamespace("namespace Keva.Raft;\n\npublic class C\n{\n}\n"));
        Assert.True(HasBlockNamespace("namespace Keva.Raft\n{\n    public class C;\n}\n"));
        Assert.True(HasBlockNamespace("using System;\nnamespace Keva.Raft {\n"));
    }

    [Theory]
    [InlineData("src")]
    [InlineData("tests")]
    [InlineData("simulator")]
    [InlineData("benchmarks")]
    [InlineData("test-apps")]
    [InlineData("samples")]
    public void Lines_have_at_most_140_characters(string directory)
    {
        var files = Directory.GetFiles(Repository.PathOf(directory), "*.cs", SearchOption.AllDirectories);
        var places = files
            .SelectMany(path => LongLines(File.ReadAllText(path)).Select(line => $"{Path.GetRelativePath(Repository.Root, path)}:{line}"))
            .ToArray();

        Assert.NotEmpty(files);
        Assert.True(places.Length == 0, $"These lines have more than {MaxLineLength} characters:\n{string.Join('\n', places)}");
    }

    [Fact]
    public void A_line_may_be_longer_only_if_it_cannot_be_wrapped()
    {
        var word = new string('x', MaxLineLength);

        Assert.Empty(LongLines($"// a {word}"[..MaxLineLength]));
        Assert.Equal([1], LongLines($"// a {word}"[..(MaxLineLength + 1)]));
        Assert.Equal([2], LongLines($"Call(\n    \"two {word}\");"));
        Assert.Equal([1], LongLines($"Call(@\"two {word}\");"));
        Assert.Equal([2], LongLines($"var a =\n    {word}.Call();"));
        Assert.Empty(LongLines($"Call(\n    \"{word}\");"));
        Assert.Empty(LongLines($"Call(\n    name: @\"two {word}\");"));
        Assert.Empty(LongLines($"var a = $\"\"\"\n    two {{b}} {word}\n    \"\"\";"));
    }

    /// <summary>Returns the numbers of the lines that are too long and could be wrapped.</summary>
    private static int[] LongLines(string source)
    {
        var text = SourceText.From(source);
        var root = new Lazy<SyntaxNode>(() => CSharpSyntaxTree.ParseText(text).GetRoot());
        return [.. text.Lines
            .Where(line => line.Span.Length > MaxLineLength && !IsInsideString(root.Value, line) && !IsOneToken(root.Value, line))
            .Select(line => line.LineNumber + 1)];
    }

    private static bool IsInsideString(SyntaxNode root, TextLine line) =>
        root.FindToken(line.Start).Parent!.AncestorsAndSelf().Any(node => IsRawOrVerbatim(node) && node.SpanStart < line.Start);

    // One token is a raw or verbatim string, another string without a space, or one word of a comment, such as a URL.
    private static bool IsOneToken(SyntaxNode root, TextLine line)
    {
        var lead = Lead().Match(line.ToString()).Value;
        var rest = line.ToString()[lead.Length..].TrimEnd(',', ';', ')', ']');
        var isOneWord = !rest.Contains(' ', StringComparison.Ordinal);
        var node = root.FindToken(line.Start + lead.Length).Parent!;
        return lead.Contains('/', StringComparison.Ordinal)
            ? isOneWord
            : node is LiteralExpressionSyntax or InterpolatedStringExpressionSyntax
                && node.Span.Length >= rest.Length
                && (isOneWord || IsRawOrVerbatim(node));
    }

    private static bool IsRawOrVerbatim(SyntaxNode node) =>
        node is LiteralExpressionSyntax or InterpolatedStringExpressionSyntax
        && node.GetFirstToken().Text.TrimStart('$') is ['@', ..] or ['"', '"', '"', ..];

    // The indentation, and the slashes of a comment, an operator or the name of an argument.
    [GeneratedRegex(@"^\s*(///? |[+?:] |\w+: )?", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Lead();

    private static bool HasBlockNamespace(string source) => BlockNamespace().IsMatch(source);

    [GeneratedRegex(
        @"^namespace\s+[\w.]+\s*(\{|$)",
        RegexOptions.Multiline | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000)]
    private static partial Regex BlockNamespace();
}
