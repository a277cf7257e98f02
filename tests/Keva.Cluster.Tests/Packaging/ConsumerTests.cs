using Keva.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>A user's program that has only the packages, without this repository.</summary>
[Collection(PackedPackages.Name)]
public sealed class ConsumerTests(PackedPackages packed, ITestOutputHelper output)
{
    [FactOnLinux]
    public async Task The_readme_example_compiles_and_the_recipes_run_with_all_libraries_referenced()
    {
        using var directory = new TemporaryDirectory();
        Directory.CreateDirectory(directory.Sub("consumer"));
        var readme = await File.ReadAllTextAsync(Repository.PathOf("src", "PACKAGE.md"));
        directory.WriteFile("consumer/Readme.cs", RecipeProgram.SourceOf("Readme", RecipeProgram.ExamplesIn(readme).First()));
        var expected = RecipeProgram.Write(directory, "consumer");
        directory.WriteFile("consumer/consumer.csproj", $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net10.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
                <TreatWarningsAsErrors>true</TreatWarningsAsErrors>
              </PropertyGroup>
              <ItemGroup>
                {string.Concat(Libraries())}
              </ItemGroup>
            </Project>
            """);

        await PackageConsumer.BuildAsync(packed, directory, "consumer", "built");

        await Task.WhenAll(RunAsync(directory, expected, isSpread: false), RunAsync(directory, expected, isSpread: true));
    }

    private async Task RunAsync(TemporaryDirectory directory, IReadOnlyList<string> expected, bool isSpread)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        if (isSpread)
        {
            await cluster.Nodes[0].DoAsync("spread", "--parts", "3", "--force", "--yes");
        }

        var environment = new Dictionary<string, string>
        {
            ["KEVA_ADDRESS"] = cluster.Nodes[0].Url,
            ["no_proxy"] = "127.0.0.1",
            ["SILO_PORT"] = $"{FreePorts.Next()}",
        };
        await using var recipes = KevaProcess.Start([], environment, directory.Sub("built"), program: directory.Sub("built/consumer"));
        foreach (var text in expected)
        {
            await Eventually.BecomesTrueAsync(
                () => recipes.HasExited || recipes.Output.Contains(text, StringComparison.Ordinal), $"the recipes print '{text}'");
            Assert.False(recipes.HasExited, recipes.Output + recipes.Errors);
        }
    }

    private IEnumerable<string> Libraries()
    {
        foreach (var file in packed.Files)
        {
            using var package = new PackageFile(file);
            if (!package.IsTool)
            {
                yield return $"<PackageReference Include=\"{package.Id}\" Version=\"{package.Version}\" />";
            }
        }
    }
}
