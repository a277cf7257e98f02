using System.Text;
using System.Text.Unicode;
using Keva.Api;
using Keva.Serf;
using GossipStatus = Keva.Serf.MemberStatus;

namespace Keva.Node.Http.Routes.Gossip;

/// <summary>Builds the parts that several answers about gossip have in common.</summary>
internal static class GossipModels
{
    public static GossipMemberModel ToModel(Member member) => new(
        member.Name,
        member.Address.ToString(),
        member.Address.Port,
        Sorted(member.Tags),
        NameOf(member.Status),
        new ProtocolModel(member.Versions.DelegateMax, member.Versions.DelegateMin, member.Versions.Delegate));

    public static IReadOnlyDictionary<string, string> Sorted(IEnumerable<KeyValuePair<string, string>> tags) =>
        new OrderedDictionary<string, string>(tags.OrderBy(tag => tag.Key, StringComparer.Ordinal), StringComparer.Ordinal);

    /// <summary>Returns the payload as text, or as bytes if it is not valid UTF-8.</summary>
    public static (string? Text, byte[]? Bytes) PayloadOf(ReadOnlyMemory<byte> payload) =>
        Utf8.IsValid(payload.Span) ? (Encoding.UTF8.GetString(payload.Span), null) : (null, payload.ToArray());

    public static string NameOf(GossipStatus status) => status switch
    {
        GossipStatus.None => "none",
        GossipStatus.Alive => "alive",
        GossipStatus.Leaving => "leaving",
        GossipStatus.Left => "left",
        GossipStatus.Failed => "failed",
        _ => throw new ArgumentOutOfRangeException(nameof(status), status, "a status without a name"),
    };
}
