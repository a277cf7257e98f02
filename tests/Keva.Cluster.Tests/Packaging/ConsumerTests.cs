using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>A user's program that has only the packages, without this repository.</summary>
[Collection(PackedPackages.Name)]
public sealed class ConsumerTests(PackedPackages packed)
{
    [FactOnLinux]
    public async Task The_package_readme_example_compiles_with_all_libraries_referenced()
    {
        using var directory = new TemporaryDirectory();
        Directory.CreateDirectory(directory.Sub("consumer"));
        directory.WriteFile(
            "consumer/Program.cs",
            (await File.ReadAllTextAsync(Repository.PathOf("src", "PACKAGE.md"))).Split("```csharp")[1].Split("```")[0]);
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

        await PackageConsumer.BuildAsync(packed, directory, "consumer");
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
