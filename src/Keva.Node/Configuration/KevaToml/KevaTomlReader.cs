using Keva.Node.Base.Text;
using Keva.Node.Configuration.Hocon;
using Keva.Node.Configuration.Layers;
using Keva.Node.Configuration.Toml;

namespace Keva.Node.Configuration.KevaToml;

/// <summary>Reads the nodes and settings of a parsed keva.toml. Reports all mistakes in the file, not only the first one.</summary>
internal sealed class KevaTomlReader(List<ConfigurationProblem> problems)
{
    /// <summary>
    /// The maximum number of nodes in the file. A limit is needed because each node connects to every node that the file lists. This limit
    /// is far higher than a Raft group needs.
    /// </summary>
    private const int MaxNodes = 1000;

    private static readonly string[] SettingTables = ["http", "security", "backup", "store"];
    private static readonly string[] TopLevelKeys = ["node", "cluster", .. SettingTables];
    private static readonly string[] ClusterKeys = ["name"];

    /// <summary>
    /// The name that keva.toml uses for the gossip encryption key. It is in the security section, because users look for it there.
    /// </summary>
    private const string GossipKey = "security.gossip_key";

    private static readonly string[] PathSettings = ["security.certificate", "security.key", "security.ca", "backup.directory"];

    private readonly List<ConfiguredNode> nodes = [];
    private readonly List<SettingValue> settings = [];
    private string folder = "";

    /// <summary>Reads and parses the file. Returns null if the file cannot be read or is not valid TOML.</summary>
    public static KevaTomlFile? Read(string path, List<ConfigurationProblem> problems)
    {
        try
        {
            return new KevaTomlReader(problems).Read(path, TomlDocument.Parse(path, ConfigurationFile.Read(path)));
        }
        catch (IOException failure)
        {
            problems.Add(new ConfigurationProblem(
                new ConfigurationOrigin(OriginKind.Toml, path), $"the configuration file cannot be read: {failure.Message}"));
        }
        catch (ConfigurationSyntaxException malformed)
        {
            problems.Add(
                new ConfigurationProblem(new ConfigurationOrigin(OriginKind.Toml, malformed.Position.ToString()), malformed.Problem));
        }

        return null;
    }

    /// <summary>Returns the known settings that keva.toml may contain, spelled as in keva.toml.</summary>
    public static IEnumerable<string> SettingSpellings(IEnumerable<string> known) => known
        .Where(path => SettingTables.Contains(path.Split('.')[0], StringComparer.Ordinal))
        .Select(path => path.Replace('-', '_'))
        .Append(GossipKey);

    private KevaTomlFile Read(string name, TomlTable root)
    {
        folder = Path.GetDirectoryName(name) ?? "";
        foreach (var member in root.Members)
        {
            switch (member.Key)
            {
                case "node":
                    ReadNodes(member);
                    break;
                case "cluster":
                    ReadCluster(member);
                    break;
                case var table when SettingTables.Contains(table, StringComparer.Ordinal):
                    ReadSettings(member);
                    break;
                default:
                    Report(member.KeyPosition, $"unknown key '{member.Key}'{NameSuggestion.Suggest(member.Key, TopLevelKeys)}");
                    break;
            }
        }

        new NodeConflicts((origin, message) => problems.Add(new ConfigurationProblem(origin, message))).Check(nodes);
        return new KevaTomlFile(name, nodes, settings);
    }

    private void ReadNodes(TomlMember member)
    {
        if (member.Value is not TomlArray array)
        {
            Report(member.KeyPosition, "nodes are tables in double brackets: [[node]]");
            return;
        }

        if (array.Items.Count > MaxNodes)
        {
            Report(array.Items[MaxNodes].Position, $"there are more than {MaxNodes} nodes");
            return;
        }

        foreach (var item in array.Items)
        {
            if (item is not TomlTable table)
            {
                Report(item.Position, $"a node is a table, [[node]], not {item.KindName}");
            }
            else if (new NodeTableReader(table, Report).Read() is { } node)
            {
                nodes.Add(node);
            }
        }
    }

    private void ReadCluster(TomlMember member)
    {
        if (RequireTable(member) is not { } table)
        {
            return;
        }

        foreach (var setting in table.Members)
        {
            if (string.Equals(setting.Key, "name", StringComparison.Ordinal))
            {
                settings.Add(ToSetting("cluster.name", "cluster.name", setting));
            }
            else
            {
                Report(setting.KeyPosition, $"unknown key '{setting.Key}' in [cluster]{NameSuggestion.Suggest(setting.Key, ClusterKeys)}");
            }
        }
    }

    /// <summary>Reads a table of settings. Its keys are the names of the settings, with underscores instead of hyphens.</summary>
    private void ReadSettings(TomlMember member)
    {
        if (RequireTable(member) is not { } table)
        {
            return;
        }

        var seen = new Dictionary<string, TomlMember>(StringComparer.Ordinal);
        foreach (var setting in table.Members)
        {
            var writtenAs = $"{member.Key}.{setting.Key}";
            var path = string.Equals(writtenAs, GossipKey, StringComparison.Ordinal)
                ? "gossip.encrypt-key"
                : $"{member.Key}.{setting.Key.Replace('_', '-')}";
            if (!seen.TryAdd(path, setting))
            {
                Report(
                    setting.KeyPosition,
                    $"'{setting.Key}' is the same setting as '{seen[path].Key}' in line {seen[path].KeyPosition.Line}");
            }

            settings.Add(ResolvePath(ToSetting(path, writtenAs, setting)));
        }
    }

    private TomlTable? RequireTable(TomlMember member)
    {
        if (member.Value is TomlTable table)
        {
            return table;
        }

        Report(member.KeyPosition, $"'{member.Key}' must be a table, [{member.Key}], not {member.Value.KindName}");
        return null;
    }

    /// <summary>
    /// A relative path in keva.toml is relative to the directory that contains keva.toml. So it does not matter in which directory the node
    /// is started.
    /// </summary>
    private SettingValue ResolvePath(SettingValue setting) =>
        setting is { NotSimple: null, Text.Length: > 0 } and not { Path: "backup.directory", Text: "none" }
        && PathSettings.Contains(setting.Path, StringComparer.Ordinal)
            ? setting with { Text = Path.Combine(folder, setting.Text) }
            : setting;

    private static SettingValue ToSetting(string path, string writtenAs, TomlMember member)
    {
        var origin = new ConfigurationOrigin(OriginKind.Toml, member.KeyPosition.ToString());
        if (IsSimple(member.Value))
        {
            return new SettingValue(path, writtenAs, member.Value.ToString()!, NotSimple: null, origin);
        }

        if (member.Value is TomlArray array && array.Items.All(IsSimple))
        {
            // The text is for keva config show, which prints HOCON.
            string[] items = [.. array.Items.Select(item => item.ToString()!)];
            var text = $"[{string.Join(", ", items.Select(HoconWriter.Quote))}]";
            return new SettingValue(path, writtenAs, text, array.KindName, origin) { Items = items };
        }

        return new SettingValue(path, writtenAs, "", member.Value.KindName, origin);
    }

    private static bool IsSimple(TomlValue value) => value is TomlString or TomlInteger or TomlFloat or TomlBoolean;

    private void Report(SourcePosition position, string message) =>
        problems.Add(new ConfigurationProblem(new ConfigurationOrigin(OriginKind.Toml, position.ToString()), message));
}
