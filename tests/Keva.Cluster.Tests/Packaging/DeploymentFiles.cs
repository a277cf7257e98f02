using Keva.Tests;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>How a file in <c>deploy/</c> starts a node.</summary>
/// <param name="File">The file, and which node of it.</param>
/// <param name="Arguments">The command-line arguments.</param>
/// <param name="Environment">The environment variables.</param>
internal sealed record NodeStart(string File, string[] Arguments, IReadOnlyDictionary<string, string> Environment);

/// <summary>The arguments and environment that the files in <c>deploy/</c> pass to the program.</summary>
internal static class DeploymentFiles
{
    private const string EnvironmentLine = "KEVA__";

    /// <summary>The environment variables that the image sets in each container.</summary>
    private static Dictionary<string, string> OfImage { get; } = InstructionsOf("ordinary")
        .Select(line => line.Trim().TrimEnd('\\').Trim())
        .Where(line => line.StartsWith(EnvironmentLine, StringComparison.Ordinal))
        .Select(line => line.Split('='))
        .ToDictionary(parts => parts[0], parts => parts[1], StringComparer.Ordinal);

    public static string PathOf(string file) => Repository.PathOf("deploy", file);

    /// <summary>The lines of a stage of the Containerfile after its <c>FROM</c>, without comments.</summary>
    public static string[] InstructionsOf(string stage) =>
    [
        .. File.ReadLines(PathOf("Containerfile"))
            .SkipWhile(line => !line.EndsWith($" AS {stage}", StringComparison.Ordinal))
            .Skip(1)
            .TakeWhile(line => !line.StartsWith("FROM ", StringComparison.Ordinal))
            .Where(line => line.Length > 0 && line[0] != '#'),
    ];

    public static IEnumerable<NodeStart> AllStarts() =>
        [new("Containerfile", ["start"], OfImage), ServiceStart(), .. ComposeStarts()];

    private static NodeStart ServiceStart()
    {
        var command = File.ReadLines(PathOf("keva.service")).Single(line => line.StartsWith("ExecStart=", StringComparison.Ordinal))
            .Replace("/etc/keva/keva.toml", Repository.PathOf("keva.toml"), StringComparison.Ordinal)
            .Replace("%l", "host1", StringComparison.Ordinal)
            .Replace("%S", "/var/lib", StringComparison.Ordinal);
        return new NodeStart("keva.service", command.Split(' ')[1..], new Dictionary<string, string>());
    }

    /// <summary>The services of compose.yaml.</summary>
    public static IEnumerable<KeyValuePair<YamlNode, YamlNode>> ComposeServices() =>
        ((YamlMappingNode)Documents("compose.yaml").Single()["services"]).Children;

    private static IEnumerable<NodeStart> ComposeStarts() =>
        from service in ComposeServices()
        let settings = ((YamlMappingNode)service.Value["environment"]).Children
            .Select(entry => KeyValuePair.Create(entry.Key.ToString(), entry.Value.ToString()))
        select new NodeStart($"compose.yaml: {service.Key}", [.. Texts(service.Value["command"])], OfImage.Concat(settings).ToDictionary());

    private static IEnumerable<string> Texts(YamlNode list) => ((YamlSequenceNode)list).Children.Select(node => node.ToString());

    private static IEnumerable<YamlNode> Documents(string file)
    {
        using var text = File.OpenText(PathOf(file));
        var stream = new YamlStream();
        stream.Load(new MergingParser(new Parser(text)));
        return [.. stream.Documents.Select(document => document.RootNode)];
    }
}
