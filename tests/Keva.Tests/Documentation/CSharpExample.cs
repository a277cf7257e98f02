using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Keva.Tests.Documentation;

/// <summary>C# in a page: a program, or lines from the middle of one.</summary>
internal static partial class CSharpExample
{
    /// <summary>The implicit usings of a web project.</summary>
    private static readonly string[] ImplicitUsings =
    [
        "System", "System.Collections.Generic", "System.IO", "System.Linq", "System.Net.Http",
        "System.Net.Http.Json", "System.Threading", "System.Threading.Tasks",
        "Microsoft.AspNetCore.Builder", "Microsoft.AspNetCore.Hosting", "Microsoft.AspNetCore.Http",
        "Microsoft.AspNetCore.Routing", "Microsoft.Extensions.Configuration",
        "Microsoft.Extensions.DependencyInjection", "Microsoft.Extensions.Hosting", "Microsoft.Extensions.Logging",
    ];

    /// <summary>Variables that a fragment may use without declaring them. The declarations match those in the other examples.</summary>
    private static readonly Dictionary<string, string> Known = new(StringComparer.Ordinal)
    {
        ["builder"] = "var builder = WebApplication.CreateBuilder(args);",
        ["keva"] = "await using var keva = new Keva.Client.KevaClient();",
        ["akka"] = "Akka.Hosting.AkkaConfigurationBuilder akka = null!;",
        ["client"] = "await using var client = new Keva.Client.KevaClient();",
    };

    private static readonly MetadataReference[] References =
        [.. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!)
            .Split(Path.PathSeparator)
            .Select(path => MetadataReference.CreateFromFile(path))];

    public static IEnumerable<string> In(string page) => Fence().Matches(page).Select(match => match.Groups["code"].Value);

    /// <summary>Returns the compiler's errors for the code.</summary>
    public static IReadOnlyList<string> Errors(string code)
    {
        var lines = code.Split('\n').ToLookup(line => Using().IsMatch(line));
        var nodes = CSharpSyntaxTree.ParseText(code).GetRoot().DescendantNodes().ToArray();
        var used = nodes.OfType<IdentifierNameSyntax>()
            .Select(node => node.Identifier.Text)
            .Except(nodes.OfType<VariableDeclaratorSyntax>().Select(node => node.Identifier.Text), StringComparer.Ordinal);
        var assumed = used.Where(Known.ContainsKey).Select(name => Known[name]);
        string[] sources =
        [
            string.Join('\n', [.. lines[true], .. assumed, .. lines[false]]),
            string.Concat(ImplicitUsings.Select(name => $"global using {name};\n")),
        ];
        var compilation = CSharpCompilation.Create(
            "Example",
            sources.Select(source => CSharpSyntaxTree.ParseText(source)),
            References,
            new CSharpCompilationOptions(OutputKind.ConsoleApplication, nullableContextOptions: NullableContextOptions.Enable));
        return [.. compilation.GetDiagnostics()
            .Where(diagnostic => diagnostic.Severity == DiagnosticSeverity.Error)
            .Select(diagnostic => diagnostic.ToString())];
    }

    [GeneratedRegex(
        @"^```csharp\n(?<code>.*?)^```",
        RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Fence();

    [GeneratedRegex(@"^using [\w.]+;", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Using();
}
