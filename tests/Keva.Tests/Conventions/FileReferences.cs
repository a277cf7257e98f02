using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Keva.Tests.Conventions;

/// <summary>A file uses types or members that another file declares.</summary>
/// <param name="From">The path of the file that uses them.</param>
/// <param name="To">The path of the file that declares them.</param>
internal sealed record FileReference(string From, string To);

/// <summary>Finds the dependencies between source files. It looks at where a type is declared, not at <c>using</c> directives.</summary>
internal static class FileReferences
{
    private static readonly MetadataReference[] Libraries =
        [.. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!)
            .Split(Path.PathSeparator)
            .Select(path => MetadataReference.CreateFromFile(path))];

    // The implicit usings of every project.
    private static readonly SyntaxTree ImplicitUsings = CSharpSyntaxTree.ParseText(string.Concat(
        new[]
        {
            "System", "System.Collections.Generic", "System.IO", "System.Linq", "System.Net.Http",
            "System.Threading", "System.Threading.Tasks",
        }
            .Select(name => $"global using {name};\n")));

    /// <param name="sources">All files of a project: their paths and texts.</param>
    public static IReadOnlySet<FileReference> Between(IEnumerable<(string Path, string Text)> sources)
    {
        var trees = sources.Select(source => CSharpSyntaxTree.ParseText(source.Text, path: source.Path)).ToArray();
        var compilation = CSharpCompilation.Create(
            "Sources", [.. trees, ImplicitUsings], Libraries, new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary));

        // A parallel query would hold the thread pool for many seconds, and other tests wait for that pool.
        return trees.SelectMany(tree => Of(compilation.GetSemanticModel(tree))).ToHashSet();
    }

    /// <summary>The largest set of files that all use each other, directly or indirectly. A cycle needs at least two files.</summary>
    public static IReadOnlyList<string> LargestCycle(IReadOnlySet<FileReference> references)
    {
        var uses = references.ToLookup(reference => reference.From, reference => reference.To, StringComparer.Ordinal);
        var reachable = uses.ToDictionary(file => file.Key, file => Reachable(file.Key, uses), StringComparer.Ordinal);
        return reachable
            .Select(file => file.Value
                .Where(other => reachable.TryGetValue(other, out var back) && back.Contains(file.Key))
                .Order(StringComparer.Ordinal)
                .ToArray())
            .MaxBy(circle => circle.Length) ?? [];
    }

    private static IEnumerable<FileReference> Of(SemanticModel model)
    {
        var path = model.SyntaxTree.FilePath;
        return model.SyntaxTree.GetRoot().DescendantNodes(node => node is not UsingDirectiveSyntax).OfType<SimpleNameSyntax>()
            .SelectMany(name => DeclaringFiles(model.GetSymbolInfo(name)))
            .Where(other => other.Length > 0 && other != path)
            .Distinct(StringComparer.Ordinal)
            .Select(other => new FileReference(path, other));
    }

    // Generated code is missing here, so the compiler may find only candidate symbols.
    private static IEnumerable<string> DeclaringFiles(SymbolInfo info)
    {
        var symbol = info.Symbol ?? info.CandidateSymbols.FirstOrDefault();
        var type = symbol as INamedTypeSymbol
            ?? (symbol is IMethodSymbol or IPropertySymbol or IFieldSymbol or IEventSymbol ? symbol.ContainingType : null);
        return type?.OriginalDefinition.DeclaringSyntaxReferences.Select(reference => reference.SyntaxTree.FilePath) ?? [];
    }

    private static HashSet<string> Reachable(string file, ILookup<string, string> uses)
    {
        var found = new HashSet<string>(StringComparer.Ordinal);
        var open = new Stack<string>([file]);
        while (open.TryPop(out var next))
        {
            foreach (var other in uses[next].Where(found.Add))
            {
                open.Push(other);
            }
        }

        return found;
    }
}
