using System.Text.Json;
using System.Xml.Linq;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>The contents and metadata of each package, as a user without the repository sees them.</summary>
[Collection(PackedPackages.Name)]
public sealed class PackageTests(PackedPackages packed)
{
    private const string Program = "Keva.Cli";

    private static IEnumerable<string> Projects => Directory.GetFiles(Repository.PathOf("src"), "*.csproj", SearchOption.AllDirectories)
        .Where(file => !File.ReadAllText(file).Contains("<IsPackable>false</IsPackable>", StringComparison.Ordinal))
        .Select(file => Path.GetFileNameWithoutExtension(file));

    [FactOnLinux]
    public void Each_project_that_ships_is_a_package_and_all_have_one_version()
    {
        using var program = new PackageFile(
            packed.Files.Single(file => Path.GetFileName(file).StartsWith("keva.", StringComparison.Ordinal)));
        var version = program.Version;
        Assert.Equal(
            Projects.Select(project => $"{(project == Program ? "keva" : project)}.{version}.nupkg").Order(StringComparer.Ordinal),
            packed.Files.Select(file => Path.GetFileName(file)).Order(StringComparer.Ordinal));
    }

    [FactOnLinux]
    public void The_client_and_node_packages_pin_the_exact_version_of_the_API_package()
    {
        Assert.All(["Keva.Client.", "Keva.Node."], name =>
        {
            using var package = new PackageFile(
                packed.Files.Single(file => Path.GetFileName(file).StartsWith(name, StringComparison.Ordinal)));
            Assert.Equal($"[{package.Version}]", package.RangeOf("Keva.Api"));
        });
    }

    [FactOnLinux]
    public void The_node_package_contains_its_libraries_and_takes_over_their_dependencies()
    {
        using var node = Open("Keva.Node");

        Assert.All(["Keva.Journal", "Keva.Raft", "Keva.Serf", "Keva.Store"], library =>
        {
            var references = XDocument.Load(Repository.PathOf("src", library, library + ".csproj")).Descendants("PackageReference");
            Assert.True(node.HasSymbolsIn($"lib/net11.0/{library}.dll"));
            Assert.Contains($"lib/net11.0/{library}.xml", node.Files);
            Assert.Null(node.RangeOf(library));
            Assert.All(references, reference => Assert.NotNull(node.RangeOf(reference.Attribute("Include")!.Value)));
        });
    }

    [FactOnLinux]
    public void The_node_package_needs_an_Akka_below_1_6()
    {
        using var node = Open("Keva.Node");

        Assert.All(
            ["Akka", "Akka.Cluster", "Akka.Hosting", "Akka.Persistence", "Akka.Remote"],
            dependency => Assert.Matches(@"^\[1\.5\.\d+, 1\.6\.0\)$", node.RangeOf(dependency)));
    }

    [FactOnLinux]
    public void The_package_for_leases_and_discovery_accepts_later_versions_of_Akka()
    {
        using var plugins = Open("Keva.Akka");

        Assert.All(
            ["Akka", "Akka.Coordination", "Akka.Discovery", "Akka.Hosting"],
            dependency => Assert.Matches(@"^1\.5\.\d+$", plugins.RangeOf(dependency)));
    }

    [FactOnLinux]
    public void Each_package_has_the_required_metadata_and_a_readme()
    {
        Assert.All(packed.Files, file =>
        {
            using var package = new PackageFile(file);
            Assert.Equal("Apache-2.0", package.Metadata("license"));
            Assert.NotEqual("Package Description", package.Metadata("description"));
            Assert.Equal("git", package.Repository.Attribute("type")?.Value);
            Assert.StartsWith("https://", package.Repository.Attribute("url")?.Value, StringComparison.Ordinal);
            Assert.Equal(package.Repository.Attribute("url")?.Value, package.Metadata("projectUrl"));

            var own = Repository.PathOf("src", package.IsTool ? Program : package.Id, "PACKAGE.md");
            Assert.Equal(
                File.ReadAllText(File.Exists(own) ? own : Repository.PathOf("src", "PACKAGE.md")),
                package.TextOf(package.Metadata("readme")));
        });
    }

    [FactOnLinux]
    public void The_notices_of_the_tool_name_each_package_whose_files_the_tool_contains()
    {
        using var tool = new PackageFile(packed.Files.Single(file => Path.GetFileName(file).StartsWith("keva.", StringComparison.Ordinal)));
        using var dependencies = JsonDocument.Parse(tool.TextOf("tools/net11.0/any/keva.deps.json"));
        var libraries = dependencies.RootElement.GetProperty("libraries");
        var contained = dependencies.RootElement.GetProperty("targets").EnumerateObject().Single().Value.EnumerateObject()
            .Where(library => libraries.GetProperty(library.Name).GetProperty("type").GetString() == "package")
            .Where(library => library.Value.EnumerateObject().Any(part => part.Name != "dependencies"))
            .Select(library => library.Name.Replace('/', ' '))
            .ToArray();

        var notices = tool.TextOf("tools/net11.0/any/THIRD-PARTY-NOTICES.txt");

        Assert.Contains(contained, package => package.StartsWith("SQLite ", StringComparison.Ordinal));
        Assert.All(contained, package => Assert.Contains($"\n{package}", notices, StringComparison.Ordinal));
        Assert.DoesNotContain("\nMeziantou.Analyzer ", notices, StringComparison.Ordinal);
    }

    [FactOnLinux]
    public void Each_library_ships_XML_docs_and_debug_symbols()
    {
        Assert.All(packed.Files, file =>
        {
            using var package = new PackageFile(file);
            if (package.IsTool)
            {
                Assert.DoesNotContain(package.Files, name =>
                    name.EndsWith(".xml", StringComparison.Ordinal)
                    && !name.EndsWith("DotnetToolSettings.xml", StringComparison.Ordinal)
                    && name.StartsWith("tools/", StringComparison.Ordinal));
            }
            else
            {
                Assert.Contains($"lib/net11.0/{package.Id}.xml", package.Files);
                Assert.True(package.HasSymbolsIn($"lib/net11.0/{package.Id}.dll"));
            }
        });
    }

    private PackageFile Open(string id) =>
        new(packed.Files.Single(file => Path.GetFileName(file).StartsWith(id + ".", StringComparison.Ordinal)));
}
