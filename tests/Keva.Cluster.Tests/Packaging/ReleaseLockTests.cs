using System.Text.Json.Nodes;
using Keva.Tests;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>No ordinary build updates these lock files. If a test fails, run <c>scripts/release --update-locks</c>.</summary>
[Trait(Tier.Name, Tier.Release)]
public sealed class ReleaseLockTests
{
    private static readonly string[] PackagesOfTheSdk = ["Microsoft.DotNet.ILCompiler", "Microsoft.NET.ILLink.Tasks"];

    [Theory]
    [InlineData("native.lock.json")]
    [InlineData("self-contained.lock.json")]
    public void A_release_locks_the_packages_that_the_tests_have_seen(string file) =>
        Assert.Equal(PackagesIn("packages.lock.json"), PackagesIn($"Publishing/{file}"));

    private static IEnumerable<string> PackagesIn(string file)
    {
        var locks = JsonNode.Parse(File.ReadAllText(Repository.PathOf("src", "Keva.Cli", file)))!;
        return locks["dependencies"]!["net11.0"]!.AsObject()
            .Where(package => !PackagesOfTheSdk.Contains(package.Key, StringComparer.Ordinal))
            .Select(package => $"{package.Key}: {package.Value!.ToJsonString()}");
    }
}
