using System.Globalization;
using Keva.Node.Base;
using Keva.Node.Base.Network;
using Keva.Node.Base.Text;
using Keva.Node.Configuration.Hocon;
using Keva.Node.Configuration.Layers;
using Keva.Node.Configuration.Toml;

namespace Keva.Node.Configuration.KevaToml;

/// <summary>Reads one <c>[[node]]</c> table.</summary>
internal sealed class NodeTableReader(TomlTable table, Action<SourcePosition, string> report)
{
    private static readonly string[] Keys = ["identity", "address", "keva_port", "user_port", "etcd_port", "wait_time"];

    /// <summary>Reads the table. If a required value is missing or wrong, reports this and returns null.</summary>
    public ConfiguredNode? Read()
    {
        foreach (var unknown in table.Members.Where(entry => !Keys.Contains(entry.Key, StringComparer.Ordinal)))
        {
            report(unknown.KeyPosition, $"unknown key '{unknown.Key}' in [[node]]{NameSuggestion.Suggest(unknown.Key, Keys)}");
        }

        var identity = ReadText("identity", NodeName.Validate);
        var address = ReadText("address", HostAndPort.ProblemWithHost);
        var kevaPort = ReadPort("keva_port");
        var userPort = ReadPort("user_port");
        var etcdPort = table.TryGet("etcd_port", out _) ? ReadPort("etcd_port") : null;
        var waitTime = ReadWaitTime();
        var origin = new ConfigurationOrigin(OriginKind.Toml, table.Position.ToString());
        if (identity is null || address is null || kevaPort is null || userPort is null)
        {
            return null;
        }

        var member = new InitialMember(identity, new HostAndPort(address, kevaPort.Value), new HostAndPort(address, userPort.Value));
        return new ConfiguredNode(member, waitTime, origin, etcdPort is { } port ? new HostAndPort(address, port) : null);
    }

    private string? ReadText(string key, Func<string, string?> validate)
    {
        if (Require(key) is not { } member)
        {
            return null;
        }

        var problem = member.Value is TomlString text
            ? validate(text.Value)
            : $"it must be a string, not {member.Value.KindName}";
        if (problem is null)
        {
            return ((TomlString)member.Value).Value;
        }

        report(member.KeyPosition, $"{key}: {problem}");
        return null;
    }

    private int? ReadPort(string key)
    {
        if (Require(key) is not { } member)
        {
            return null;
        }

        if (member.Value is not (TomlString or TomlInteger))
        {
            report(member.KeyPosition, $"{key}: it must be a number or a string with one, not {member.Value.KindName}");
            return null;
        }

        if (HostAndPort.TryParsePort(member.Value.ToString()!, out var port, out var problem))
        {
            return port;
        }

        report(member.KeyPosition, $"{key}: {problem}");
        return null;
    }

    private SettingValue? ReadWaitTime()
    {
        if (!table.TryGet("wait_time", out var member))
        {
            return null;
        }

        var text = member.Value is TomlString or TomlInteger or TomlFloat ? member.Value.ToString()! : "";
        if (NumberParser.TryParse<decimal>(text, NumberStyles.AllowDecimalPoint, out var seconds) && seconds > 0)
        {
            text = seconds.ToString(CultureInfo.InvariantCulture) + "s";
        }
        else if (!DurationFormat.TryParse(text, out var time, out var hasUnit) || !hasUnit || time <= TimeSpan.Zero)
        {
            report(
                member.KeyPosition,
                "wait_time: it must be a number of seconds above zero, such as 5 or 0.8, or a time with its unit, such as '800ms'");
            return null;
        }

        return new SettingValue(
            "raft.election-timeout",
            "wait_time",
            text,
            NotSimple: null,
            new ConfigurationOrigin(OriginKind.Toml, member.KeyPosition.ToString()));
    }

    private TomlMember? Require(string key)
    {
        if (table.TryGet(key, out var member))
        {
            return member;
        }

        report(table.Position, $"this [[node]] has no {key}");
        return null;
    }
}
