using Akka.Hosting;
using Keva.Node.Contracts;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Group.Feeds;
using Keva.Node.Routing;
using Keva.Node.Routing.Forwarding;
using Keva.Raft;
using Keva.Store.Spaces;

namespace Keva.Node.Backups.Changes;

/// <summary>Reads the changes of any Raft group, from this node's replica or from another node's.</summary>
internal sealed class ChangeSource(
    ChangeFeeds feeds,
    GroupStores stores,
    SpaceDirectory directory,
    ClusterViewHolder views,
    IReadOnlyActorRegistry actors,
    TimeProvider clock)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    public ChangeFeeds Feeds => feeds;

    /// <summary>Rises with each step of a move.</summary>
    public long LayoutNumber => directory.Table.Layout.Number;

    private IEnumerable<NodeId> Others => views.Current.Members
        .Where(member => member.Id != views.Current.Self && member.Capabilities is not null)
        .Select(member => member.Id);

    /// <summary>Brings the groups to a revision that includes every acknowledged write.</summary>
    /// <param name="ended">The groups that serve no more, and change no key.</param>
    public Task<ReadPoint> ReachAsync(IReadOnlySet<uint> ended) => new CommonRevision(stores, directory)
        .ReachAsync([.. directory.Table.Groups.Where(group => !ended.Contains(group.Number))], ReadConsistency.Linearizable);

    /// <summary>Makes all members record their changes for a while.</summary>
    public void KeepFeeds()
    {
        foreach (var node in Others)
        {
            _ = ReadAsync(node, new ReadFeed(RaftGroup.Main.Number, After: null));
        }
    }

    /// <summary>All nodes that can be asked, the most promising first. A node may still have the feed of a replica that has left.</summary>
    /// <param name="last">The node that has answered last.</param>
    public IEnumerable<NodeId> NodesFor(uint group, NodeId last)
    {
        yield return views.Current.Self;
        var members = directory.Table.All.Where(space => space.Group == group).SelectMany(SpaceMembers.Possible).ToHashSet();
        foreach (var node in Others.OrderBy(node => node != last).ThenBy(node => !members.Contains(node)))
        {
            yield return node;
        }
    }

    public async Task<FeedPage> ReadAsync(NodeId node, ReadFeed request)
    {
        if (node == views.Current.Self)
        {
            return Feeds.Read(request);
        }

        return actors.TryGet<ForwarderActor>(out var others)
            ? await others.AskLightly(new AskMember(node, request), Timeout, clock, inTurn: false, _ => FeedPage.Missing)
            : FeedPage.Missing;
    }
}
