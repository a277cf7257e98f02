using System.Globalization;
using Keva.Api;

namespace Keva.Cli.Commands.Gossip;

/// <summary>Prints members in the format of <c>serf members</c>. Tags are ordered by name (ordinal).</summary>
internal static class MembersText
{
    public static string Format(IEnumerable<GossipMemberModel> members, bool isDetailed) =>
        Columns.Align([.. members.Select(member => Row(member, isDetailed))]);

    private static IReadOnlyList<string> Row(GossipMemberModel member, bool isDetailed)
    {
        var tags = string.Join(',', member.Tags.OrderBy(tag => tag.Key, StringComparer.Ordinal).Select(tag => $"{tag.Key}={tag.Value}"));
        string[] row = [member.Name, member.Addr, member.Status, tags];
        return isDetailed
            ?
            [
                .. row,
                string.Create(CultureInfo.InvariantCulture, $"Protocol Version: {member.Protocol.Version}"),
                string.Create(CultureInfo.InvariantCulture, $"Available Protocol Range: [{member.Protocol.Min}, {member.Protocol.Max}]"),
            ]
            : row;
    }
}
