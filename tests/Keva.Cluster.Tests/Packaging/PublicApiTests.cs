using System.Reflection;
using Keva.Cluster.Tests.Released.Lists;
using Keva.Tests;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>
/// The public API of each package. The tests in <c>Released</c> catch the removal of released API. These tests catch every change,
/// including additions.
/// </summary>
public sealed class PublicApiTests
{
    /// <summary>If this variable is set, the tests record the current API as the expected one.</summary>
    private const string AcceptVariable = "KEVA_ACCEPT_API";

    /// <summary>
    /// Packages without a stable API: the program, its checker, and the node's parts, which are packed only because Keva.Node needs them.
    /// </summary>
    private static readonly string[] WithoutPromises =
        ["Keva.Cli", "Keva.Journal", "Keva.Linearizability", "Keva.Raft", "Keva.Serf", "Keva.Store"];

    /// <summary>Aspire needs later versions of some packages than the tests have, so the tests cannot load it.</summary>
    private const string ForAspire = "Keva.Aspire.Hosting";

    public static TheoryData<string> Packages =>
        [.. Directory.GetFiles(Repository.PathOf("src"), "*.csproj", SearchOption.AllDirectories)
            .Select(file => Path.GetFileNameWithoutExtension(file))
            .Except([.. WithoutPromises, ForAspire], StringComparer.Ordinal)];

    [Theory]
    [MemberData(nameof(Packages))]
    public void What_a_package_offers_changes_only_when_that_is_meant(string package)
    {
        // Keva.Node has more public types than a host needs.
        var offered = package == "Keva.Node" ? ApiList.Today() : ApiList.Of(Assembly.Load(package));
        var today = offered.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).ToArray();
        var file = Repository.PathOf("tests", "Keva.Cluster.Tests", "Packaging", "PublicApi", package + ".txt");
        if (Environment.GetEnvironmentVariable(AcceptVariable) is { Length: > 0 })
        {
            File.WriteAllLines(file, today);
        }

        var accepted = File.Exists(file) ? File.ReadAllLines(file) : [];
        string[] changes =
        [
            .. accepted.Except(today, StringComparer.Ordinal).Select(line => "gone: " + line),
            .. today.Except(accepted, StringComparer.Ordinal).Select(line => "new:  " + line),
        ];
        Assert.True(
            changes.Length == 0,
            $"""
            The public types of {package} have changed:
              {string.Join("\n  ", changes)}
            If that is meant, this accepts it, to be committed with the change:
              {AcceptVariable}=1 dotnet test tests/Keva.Cluster.Tests --filter PublicApiTests
            """);
    }
}
