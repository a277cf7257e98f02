using Keva.Api;
using Keva.Client.Json;

namespace Keva.Client.Operations;

/// <summary>Turns the answers of a node into the client's public records.</summary>
internal static class PublicRecords
{
    public static KevaCluster ToPublic(this ClusterModel cluster) =>
        new(cluster.Cluster ?? "", cluster.Node ?? "", cluster.Term, Map(cluster.Members, ToPublic))
        {
            ClusterId = cluster.ClusterId,
            Leader = cluster.Leader,
            CommitIndex = cluster.CommitIndex,
            AppliedIndex = cluster.AppliedIndex,
            IsReady = cluster.Ready,
            NotReadyReason = cluster.NotReadyReason,
            UpgradeWaitsFor = cluster.UpgradeWaitsFor,
        };

    /// <param name="kind">The type of the server-sent event. The data of an event of the kind <c>lost</c> does not repeat the type.</param>
    public static KevaClusterEvent ToPublic(this ClusterEventModel model, string kind) => new(kind, model.Sentence ?? "")
    {
        Id = model.Id ?? 0,
        Time = model.Time ?? default,
        Member = model.Member,
        Term = model.Term ?? 0,
    };

    public static IReadOnlyList<KevaGossipMember> ToPublic(this GossipMembersModel gossip) =>
        Map(gossip.Members, member => new KevaGossipMember(member.Name, member.Addr, member.Status, member.Tags));

    public static IReadOnlyList<KevaWarning> ToPublic(this WarningsModel warnings) => Map(warnings.Warnings, ToPublic);

    public static IReadOnlyList<KevaToken> ToPublic(this TokensModel tokens) => Map(tokens.Tokens, ToPublic);

    public static IReadOnlyList<KevaSpace> ToPublic(this SpacesModel spaces) => Map(spaces.Spaces, ToPublic);

    public static KevaSpace ToPublic(this SpaceModel model) => new(model.Prefix, model.Members)
    {
        MovingTo = model.MovingTo,
        Removed = model.Removed ?? [],
        IsLost = model.IsLost,
        IsRestoring = model.IsRestoring,
        IsEnding = model.IsEnding,
        Leader = model.Leader?.Name,
        Keys = model.Keys,
        Bytes = model.Bytes,
        Health = ToPublic(model.Health ?? throw KevaJson.NotReadable(null)),
    };

    private static KevaMember ToPublic(ClusterMemberModel member) => new(member.Id, member.Name, member.Role, member.Status)
    {
        KevaAddress = member.KevaAddress,
        HttpAddress = member.HttpAddress,
        Tls = member.Tls,
        MatchIndex = member.MatchIndex,
        AppliedIndex = member.AppliedIndex,
        Version = member.Version,
    };

    private static KevaSpaceHealth ToPublic(HealthModel health) =>
        new(health.HasQuorum, health.Survives, health.MayStop, health.Sentence, health.Problems);

    private static KevaWarning ToPublic(WarningModel warning) =>
        new(warning.Code, warning.Since?.ToUniversalTime() ?? default(DateTimeOffset), warning.Text, warning.Hint ?? "");

    private static KevaToken ToPublic(TokenModel token) =>
        new(token.Name, token.Allow, token.Created, token.By, token.Ttl is { } seconds ? TimeSpan.FromSeconds(seconds) : null);

    /// <exception cref="KevaException">The list is missing, so the answer is not from a node.</exception>
    private static TPublic[] Map<TModel, TPublic>(IReadOnlyList<TModel>? models, Func<TModel, TPublic> map) =>
        models?.Select(map).ToArray() ?? throw KevaJson.NotReadable(null);
}
