using Keva.Serf.Keys;
using Keva.Serf.Members;
using Keva.Serf.Wire;

namespace Keva.Serf.Queries;

/// <summary>Queries that nodes send to each other for the protocol itself. Applications never see them.</summary>
internal sealed class InternalQueries(MemberTable members, KeyringRequests keyRequests)
{
    public const string Ping = Prefix + "ping";

    public const string Conflict = Prefix + "conflict";

    private const string Prefix = "_serf_";

    public static bool IsInternal(string name) => name.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Returns the answer; null if there is none. For a ping, the acknowledgement is enough.</summary>
    public byte[]? Answer(ReceivedQuery query) => query.Name switch
    {
        Conflict => AnswerConflict(System.Text.Encoding.UTF8.GetString(query.Payload)),
        KeyQueries.Install or KeyQueries.Use or KeyQueries.Remove or KeyQueries.List => keyRequests.Answer(query),
        _ => null,
    };

    private byte[]? AnswerConflict(string name) =>
        // A node does not vote in a dispute about its own name.
        members.IsSelf(name) ? null : SerfEncoder.Encode(new ConflictResponseMessage(members.Find(name)?.ToRecord()));
}
