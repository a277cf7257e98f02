using Akka.Actor;
using Akka.Hosting;
using Keva.Node.Base.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Placement.Replicas;
using Keva.Node.Routing;
using Keva.Node.Routing.Forwarding;
using Keva.Node.State;
using Keva.Store.Commands;

namespace Keva.Node.Placement.Moves;

/// <summary>What all nodes know about uses of keys that spreading would break.</summary>
/// <param name="Seconds">The shortest time for which a node has counted.</param>
/// <param name="Uncounted">The nodes that did not answer.</param>
/// <param name="ServesEtcd">Whether a node serves etcd's clients, which can use only the keys of group 0.</param>
internal sealed record ClusterUse(IReadOnlyList<KeptPrefix> Uses, long Seconds, IReadOnlyList<string> Uncounted, bool ServesEtcd);

/// <summary>Asks all nodes for their <see cref="KeyUse"/>, and group 0 for the keys that belong to sessions now.</summary>
/// <param name="servesEtcd">Whether this node has an etcd port.</param>
internal sealed class UseSurvey(IReadOnlyActorRegistry actors, ClusterViewHolder views, bool servesEtcd)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private static readonly KeyUseReport NoAnswer = new(null, []);

    /// <summary>Call this only on a node that serves.</summary>
    public async Task<ClusterUse> RunAsync()
    {
        var view = views.Current;
        var members = view.Members.Where(member => view.IsMember(member.Id)).ToArray();
        var unable = view.HeldBackBy(CommandVersions.Layouts);
        var reports = await Task.WhenAll(members.Select(member => unable.Contains(member.Name, StringComparer.Ordinal)
            ? Task.FromResult(NoAnswer)
            : actors.Get<SpacesActor>().AskLightly(new AskMember(member.Id, AskKeyUse.Instance), Timeout, inTurn: false, _ => NoAnswer)));

        // If the store does not answer, the mover still stops at such a key.
        var bound = new KeyUse();
        var found = await actors.Get<StoreActor>().AskLightly(FindSessionKeys.Instance, Timeout, inTurn: false, _ => new SessionKeys([]));
        foreach (var key in found.Keys)
        {
            bound.NoteSessionKey(key.Span);
        }

        return new ClusterUse(
            [.. reports.SelectMany(report => report.Uses), .. bound.All],
            reports.Min(report => report.Seconds) ?? 0,
            [.. members.Where((_, place) => reports[place].Seconds is null).Select(member => member.Name)],
            servesEtcd || members.Any(member => member.EtcdUrl.Length > 0));
    }
}
