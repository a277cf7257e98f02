using System.Text.RegularExpressions;

namespace Keva.Tests.Documentation;

/// <summary>The C# examples on the packages' pages compile.</summary>
[Trait(Tier.Name, Tier.Conventions)]
public sealed class CSharpExampleTests
{
    public static TheoryData<string> Pages =>
    [
        "docs/getting-started/FIRST-APPLICATION.md",
        "docs/applications/DOTNET.md",
        "docs/applications/EMBEDDING.md",
        "docs/applications/HISTORY.md",
        .. Directory.GetFiles(Repository.PathOf("src"), "PACKAGE.md", SearchOption.AllDirectories)
            .Select(path => Path.GetRelativePath(Repository.Root, path)),
    ];

    [Theory]
    [MemberData(nameof(Pages))]
    public void The_examples_of_a_page_compile_as_they_stand(string page) =>
        Assert.All(CSharpExample.In(File.ReadAllText(Repository.PathOf(page)).ReplaceLineEndings("\n")), code =>
        {
            var errors = CSharpExample.Errors(code);
            Assert.True(errors.Count == 0, $"{string.Join('\n', errors)}\n\n{code}");
        });

    [Fact]
    public void The_README_example_of_each_package_compiles()
    {
        var lines = Regex.Matches(
            File.ReadAllText(Repository.PathOf("README.md")),
            @"^\| .* \| \[`Keva\..*\| `(?<line>.+)` \|$",
            RegexOptions.Multiline | RegexOptions.ExplicitCapture,
            TimeSpan.FromSeconds(10))
            .Select(match => match.Groups["line"].Value)

            // This project cannot reference Orleans. ConsumerTests runs the same line, from RECIPES.
            .Where(line => !line.StartsWith("silo.", StringComparison.Ordinal))
            .ToArray();
        Assert.Equal(12, lines.Length);
        Assert.All(lines, line => Assert.Empty(CSharpExample.Errors(
            $"using Akka.Hosting;\nusing Keva.DistributedLock;\nusing Keva.Node.Configuration;\n{line.TrimEnd(';')};\n")));
    }

    [Fact]
    public void The_recipe_for_a_whole_test_compiles_beside_a_program()
    {
        var blocks = File.ReadAllText(Repository.PathOf("docs", "applications/RECIPES.md")).ReplaceLineEndings("\n").Split("```");
        var test = blocks.Single(block => block.Contains("[Fact]", StringComparison.Ordinal))["cs".Length..];

        Assert.Empty(CSharpExample.Errors("builder.Build().Run();" + test));
    }

    [Fact]
    public void The_example_check_detects_a_compile_error()
    {
        var examples = CSharpExample.In(
            "```csharp\nbuilder.Configuration.AddKeva(\"app/\");\n```\n\n```csharp\nbuilder.Configuration.AddKevva(\"app/\");\n```\n")
            .ToArray();
        Assert.Empty(CSharpExample.Errors(examples[0]));
        Assert.Contains("AddKevva", Assert.Single(CSharpExample.Errors(examples[1])), StringComparison.Ordinal);
    }
}
