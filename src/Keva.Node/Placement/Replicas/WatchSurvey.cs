using Akka.Hosting;
using Keva.Node.Base.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Remoting;
using Keva.Node.Routing;
using Keva.Node.Routing.Forwarding;

namespace Keva.Node.Placement.Replicas;

/// <summary>
/// Finds out whether a new space would end watches for good, or take keys from etcd's clients. Leaves out silent nodes and older releases.
/// </summary>
/// <param name="servesEtcd">Whether this node has an etcd port.</param>
internal sealed class WatchSurvey(IReadOnlyActorRegistry actors, ClusterViewHolder views, bool servesEtcd = false)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    public async Task<KevaFailure?> WhyNotCreateAsync(byte[] prefix)
    {
        if (servesEtcd || views.Current.Members.Any(member => member.EtcdUrl.Length > 0))
        {
            return new KevaFailure(
                KevaError.PreconditionFailed,
                "The cluster serves etcd's clients, and they would lose these keys and every range that overlaps them. Nothing was done. "
                + "To create the space anyway, add --force (in HTTP: ?force=true).");
        }

        if (!actors.TryGet<SpacesActor>(out var spaces))
        {
            return null;
        }

        var members = views.Current.Members.Where(member => member.Abilities?.HasFlag(NodeAbilities.WatchCount) == true).ToArray();
        var counts = await Task.WhenAll(members.Select(member =>
            spaces.AskLightly(new AskMember(member.Id, new CountWatches(prefix)), Timeout, inTurn: false, _ => new WatchCount(0))));
        var watched = members.Zip(counts).Where(one => one.Second.Count > 0).Select(one => $"{one.Second.Count} on {one.First.Name}");
        return string.Join(", ", watched) is { Length: > 0 } places
            ? new KevaFailure(
                KevaError.PreconditionFailed,
                $"The space would end watches of a shorter prefix, whose programs cannot follow several Raft groups: {places}. Nothing was "
                + "done. Upgrade their Keva packages, or let them watch with groups=all. To end the watches, add --force (in HTTP: "
                + "?force=true).")
            : null;
    }
}
