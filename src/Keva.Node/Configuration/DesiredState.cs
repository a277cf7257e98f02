using Keva.Node.Base;
using Keva.Node.Configuration.Toml;

namespace Keva.Node.Configuration;

/// <summary>What the file <c>membership.desired-state</c> asks for. Unlike the settings, this file may change while a node runs.</summary>
internal sealed record DesiredState
{
    public const int MaxMembers = 100;

    public static readonly DesiredState None = new();

    /// <summary>The wanted number of members. With 0, nobody is removed.</summary>
    public int Members { get; init; }

    /// <summary>The id of a cluster that the operator has declared lost; null for none.</summary>
    public string? Lost { get; init; }

    /// <summary>Whether the keys of the lost cluster are given up.</summary>
    public bool StartsEmpty { get; init; }

    /// <summary>Beside a recovery: a later cluster whose data and backups the operator has given up. Null for none.</summary>
    public string? Discarded { get; init; }

    /// <summary>
    /// The node that the operator trusts; null for none. A recovery takes the main group from that node, and does not wait for sources that
    /// only may be newer.
    /// </summary>
    public string? Source { get; init; }

    /// <exception cref="FormatException">The message names the line and the mistake.</exception>
    public static DesiredState Parse(string file, ReadOnlySpan<byte> content)
    {
        var state = None;
        foreach (var member in TomlDocument.Parse(file, content).Members)
        {
            state = member.Key switch
            {
                "members" => state.WithMembers(member),
                "recover" or "abandon" => state.WithOrder(member),
                "source" => state.WithSource(member),
                _ => throw Mistake(member, "this file has only the keys members, recover, abandon and source"),
            };
        }

        return state;
    }

    /// <summary>Whether the operator has given up the keys of this cluster.</summary>
    public bool Abandons(string? cluster) => cluster is not null && cluster == (StartsEmpty ? Lost : Discarded);

    private static ConfigurationSyntaxException Mistake(TomlMember member, string problem) => new(member.KeyPosition, problem);

    private DesiredState WithMembers(TomlMember member)
    {
        if (member.Value is not TomlInteger { Value: >= 0 and <= MaxMembers } count)
        {
            throw Mistake(member, $"members must be a whole number from 0 to {MaxMembers}");
        }

        return this with { Members = (int)count.Value };
    }

    private DesiredState WithSource(TomlMember member)
    {
        var name = (member.Value as TomlString)?.Value;
        if (name is "")
        {
            return this;
        }

        if (name is null || NodeName.Validate(name) is not null)
        {
            throw Mistake(member, "source must be a node's name, in quotes");
        }

        return this with { Source = name };
    }

    private DesiredState WithOrder(TomlMember member)
    {
        var id = (member.Value as TomlString)?.Value;
        if (id is "")
        {
            return this;
        }

        if (id is not null && string.Equals(id, Lost, StringComparison.OrdinalIgnoreCase))
        {
            throw Mistake(member, "recover and abandon name the same cluster");
        }

        if (id is not { Length: 16 } || !id.All(char.IsAsciiHexDigit))
        {
            throw Mistake(member, $"{member.Key} must be a cluster's id: 16 hexadecimal digits, in quotes");
        }

        return WithOrder(id.ToLowerInvariant(), abandons: member.Key == "abandon");
    }

    private DesiredState WithOrder(string cluster, bool abandons)
    {
        if (Lost is null)
        {
            return this with { Lost = cluster, StartsEmpty = abandons };
        }

        return abandons ? this with { Discarded = cluster } : this with { Lost = cluster, StartsEmpty = false, Discarded = Lost };
    }
}
