using System.Text.RegularExpressions;
using Keva.Store.Spaces;

namespace Keva.Tests.Conventions;

/// <summary>The top folders of Keva.Node are the layers in the first diagram of ARCHITECTURE.md. Each uses only those below it.</summary>
public sealed partial class LayerTests
{
    private const int MaxFilesInCycle = 19;

    private static readonly string[] Layers =
    [
        .. File.ReadAllText(Repository.PathOf("docs", "ARCHITECTURE.md")).Split("```")[1].Split('\n')
            .Where(line => line is [not ' ', ..] && line.Contains('/', StringComparison.Ordinal))
            .Select(FolderOf),
    ];

    private static readonly Lazy<IReadOnlySet<FileReference>> References = new(() => FileReferences.Between(Sources()));

    [Fact]
    [Trait(Tier.Name, Tier.All)]
    public void Each_folder_uses_only_folders_below_it()
    {
        var upwards = References.Value
            .Where(reference => !IsAllowed(reference))
            .Select(reference => $"{reference.From} uses {FolderOf(reference.To)}")
            .Distinct(StringComparer.Ordinal)
            .Order(StringComparer.Ordinal)
            .ToArray();

        Assert.True(upwards.Length == 0, $"These files use a folder that is not below their own: {string.Join("; ", upwards)}");
    }

    // An actor's parent is the actor that creates it. Only Hosting connects layers.
    [Fact]
    public void Each_actor_is_started_in_its_own_layer_or_by_Hosting()
    {
        var files = Sources().ToArray();

        // A private actor can only be started by its own file.
        var layers = files
            .SelectMany(
                file => ActorDeclaration().Matches(file.Text), (file, match) => (Actor: match.Groups["name"].Value, file.Path, file.Text))
            .Where(one => !one.Text.Contains($"private sealed class {one.Actor}", StringComparison.Ordinal))
            .ToDictionary(one => one.Actor, one => FolderOf(one.Path), StringComparer.Ordinal);

        Assert.Equal("Routing", layers["RoundsActor"]);
        Assert.Empty(
            from file in files
            from actor in layers
            where FolderOf(file.Path) is var folder && folder != "Hosting" && folder != actor.Value
            where file.Text.Contains($"new {actor.Key}(", StringComparison.Ordinal)
            select $"{file.Path} starts {actor.Key}");
    }

    [Fact]
    public void No_actor_above_Routing_takes_the_request_of_a_client()
    {
        var addressees = Sources().Where(file => ActorDeclaration().IsMatch(file.Text) && RequestHandler().IsMatch(file.Text)).ToArray();

        Assert.Contains(addressees, file => file.Path.EndsWith("/HttpGatewayActor.cs", StringComparison.Ordinal));
        Assert.DoesNotContain(addressees.Select(file => file.Path), path => LayerOf(FolderOf(path)) < LayerOf("Routing"));
    }

    // Below Http, the order of the layers rules out Keva's own HTTP types. That leaves the libraries.
    [Fact]
    public void Only_the_folder_Http_knows_HTTP_or_gRPC() => Assert.Empty(Sources()
        .Where(file => FolderOf(file.Path) != "Http")
        .Where(file => file.Text.Contains("Microsoft.AspNetCore", StringComparison.Ordinal)
            || file.Text.Contains("Grpc.", StringComparison.Ordinal))
        .Select(file => file.Path));

    // The analyzer that compares namespaces with folders skips the folders named Public.
    [Fact]
    public void The_folders_named_Public_have_no_internal_type() => Assert.Empty(Sources()
        .Where(file => file.Path.Contains("/Public/", StringComparison.Ordinal))
        .Where(file => file.Text.Contains("\ninternal ", StringComparison.Ordinal))
        .Select(file => file.Path));

    [Fact]
    public void Only_GroupsWithoutLayout_reads_StoredLayout() => Assert.Equal(
        ["Routing/GroupsWithoutLayout.cs"],
        Sources().Where(file => file.Text.Contains(nameof(SpaceTable.StoredLayout), StringComparison.Ordinal)).Select(file => file.Path));

    [Fact]
    public void Each_path_that_ARCHITECTURE_names_for_a_change_exists()
    {
        var section = File.ReadAllText(Repository.PathOf("docs", "ARCHITECTURE.md")).Split("\n## ")
            .Single(one => one.StartsWith("Where to change what", StringComparison.Ordinal));
        var paths = section.Split('`').Where((text, index) => index % 2 == 1 && text.Contains('/', StringComparison.Ordinal)).ToArray();
        string[] roots = [Repository.PathOf("src", "Keva.Node"), Repository.PathOf("src"), Repository.Root];

        Assert.NotEmpty(paths);
        Assert.DoesNotContain(paths, path => !roots.Any(root => Path.Exists(Path.Combine(root, path))));
    }

    [Fact]
    [Trait(Tier.Name, Tier.All)]
    public void Dependency_cycles_between_files_stay_within_the_size_limit()
    {
        var cycle = FileReferences.LargestCycle(References.Value);

        Assert.True(cycle.Count <= MaxFilesInCycle, $"{cycle.Count} files use each other in a circle: {string.Join(", ", cycle)}");
    }

    [Fact]
    [Trait(Tier.Name, Tier.All)]
    public void The_dependency_scan_finds_references_and_cycles_between_files()
    {
        var references = FileReferences.Between(
        [
            ("A.cs", "namespace One; class A { int F() => Two.B.Make().Count; }"),
            ("B.cs", "namespace Two; class B { public int Count; public static B Make() => new(); }"),
            ("C.cs", "using Two; namespace One; class C { A a; }"),
            ("D.cs", "namespace One; class D { C c; D2 d; } class D2 : E;"),
            ("E.cs", "namespace One; class E { D d; }"),
        ]);

        Assert.Equal(
            [("A.cs", "B.cs"), ("C.cs", "A.cs"), ("D.cs", "C.cs"), ("D.cs", "E.cs"), ("E.cs", "D.cs")],
            references.Select(reference => (reference.From, reference.To)).Order());
        Assert.Equal(["D.cs", "E.cs"], FileReferences.LargestCycle(references));
    }

    [GeneratedRegex(@"class (?<name>\w+)[^{;]*?: (?:ReceiveActor|UntypedActor)\b", RegexOptions.NonBacktracking)]
    private static partial Regex ActorDeclaration();

    [GeneratedRegex(
        @"(?:Receive<|case |is |or )(?:Client(?:Write|Read\w*|Listing)|\w*Watch(?:Keys)?|CoordinateWrite|RequestReceived)\b",
        RegexOptions.NonBacktracking)]
    private static partial Regex RequestHandler();

    private static IEnumerable<(string Path, string Text)> Sources()
    {
        var root = Repository.PathOf("src", "Keva.Node");
        return Directory.GetFiles(root, "*.cs", SearchOption.AllDirectories)
            .Select(path => (Path.GetRelativePath(root, path).Replace('\\', '/'), File.ReadAllText(path)));
    }

    private static bool IsAllowed(FileReference reference) => LayerOf(FolderOf(reference.From)) <= LayerOf(FolderOf(reference.To));

    private static string FolderOf(string path) => path[..Math.Max(0, path.IndexOf('/', StringComparison.Ordinal))];

    private static int LayerOf(string folder)
    {
        var layer = Array.IndexOf(Layers, folder);
        Assert.True(layer >= 0, $"The folder '{folder}' of Keva.Node is not in the first picture of ARCHITECTURE.md.");
        return layer;
    }
}
