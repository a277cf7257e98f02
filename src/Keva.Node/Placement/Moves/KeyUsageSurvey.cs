using Akka.Hosting;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Group;
using Keva.Node.Routing;
using Keva.Node.Routing.Forwarding;

namespace Keva.Node.Placement.Moves;

/// <summary>What all nodes know about uses of keys that spreading would break.</summary>
/// <param name="Seconds">The shortest time for which a node has counted.</param>
/// <param name="Uncounted">The nodes that did not answer.</param>
/// <param name="ServesEtcd">Whether a node serves etcd's clients, which can use only the keys of group 0.</param>
internal sealed record ClusterKeyUsage(IReadOnlyList<KeptPrefix> Uses, long Seconds, IReadOnlyList<string> Uncounted, bool ServesEtcd);

/// <summary>Asks the nodes which programs would be hurt if keys left group 0, for a space or to be spread.</summary>
/// <param name="servesEtcd">Whether this node has an etcd port.</param>
internal sealed class KeyUsageSurvey(IReadOnlyActorRegistry actors, ClusterViewHolder views, bool servesEtcd, TimeProvider clock)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private static readonly KeyUsageReport NoAnswer = new(null, []);

    private bool ServesEtcd => servesEtcd || views.Current.Members.Any(member => member.EtcdUrl.Length > 0);

    public KevaFailure? ValidateNewSpace() => ServesEtcd
        ? new KevaFailure(
            KevaError.PreconditionFailed,
            "The cluster serves etcd's clients, and they would lose these keys and every range that overlaps them. Nothing was done. "
            + "To create the space anyway, add --force (in HTTP: ?force=true).")
        : null;

    /// <summary>Collects each node's <see cref="KeyUsage"/>, and the keys that belong to sessions now. This node must serve.</summary>
    public async Task<ClusterKeyUsage> RunAsync()
    {
        var view = views.Current;
        var members = view.Members.Where(member => view.IsMember(member.Id)).ToArray();
        var reports = await Task.WhenAll(members.Select(AskAsync));

        // If the store does not answer, the mover still stops at such a key.
        var bound = new KeyUsage();
        var found = await actors.Get<StoreActor>()
            .AskLightly(FindSessionKeys.Instance, Timeout, clock, inTurn: false, _ => new SessionKeys([]));
        foreach (var key in found.Keys)
        {
            bound.RecordSessionKey(key.Span);
        }

        return new ClusterKeyUsage(
            [.. reports.SelectMany(report => report.Uses), .. bound.All],
            reports.Min(report => report.Seconds) ?? 0,
            [.. members.Where((_, index) => reports[index].Seconds is null).Select(member => member.Name)],
            ServesEtcd);
    }

    private async Task<KeyUsageReport> AskAsync(MemberView member)
    {
        if (!actors.TryGet<ForwarderActor>(out var others))
        {
            return NoAnswer;
        }

        return await others.AskWithinAsync<KeyUsageReport>(new AskMember(member.Id, AskKeyUsage.Instance), Timeout, clock) ?? NoAnswer;
    }
}
