using Keva.Node.Gateway;
using Keva.Node.Routing.Merging;
using Keva.Node.Watching;
using Keva.Store.Spaces;

namespace Keva.Node.Routing;

/// <summary>Begins the watch of a prefix. The changes of all Raft groups arrive in the order of their revisions.</summary>
internal sealed class OrderedWatches(GroupStores stores, SpaceDirectory directory)
{
    public async Task<KeyWatch> WatchAsync(ReadOnlyMemory<byte> prefix, long? since, CancellationToken cancellation)
    {
        if (since is { } revision
            && await new CommonRevision(stores, directory).ValidateReachedAsync(GroupsOf(prefix), revision) is { } future)
        {
            return KeyWatch.Refused(future);
        }

        return await WatchOwnReplicaAsync(prefix, since, cancellation) ?? await stores.Merges().WatchAsync(prefix, since, cancellation);
    }

    /// <summary>
    /// A replica on this node that has all the keys needs no other group, and no leader. If the keys move, a merge continues the watch.
    /// Returns null if there is no such replica.
    /// </summary>
    private async Task<KeyWatch?> WatchOwnReplicaAsync(ReadOnlyMemory<byte> prefix, long? since, CancellationToken cancellation)
    {
        var groups = new KeyGroups(directory.Table);
        if (!groups.IsInOneGroup(prefix, out var group) || !directory.HasReplica(group) || await stores.GetAsync(group) is not { } store)
        {
            return null;
        }

        var watch = await store.WatchAsync(prefix, since, cancellation);
        if (watch.Error is not ({ IsWrongGroup: true } or { Error: KevaError.Compacted })
            && groups.AgreesWith(new KeyGroups(directory.Table), prefix))
        {
            return watch;
        }

        watch.Dispose();
        return null;
    }

    private IEnumerable<RaftGroup> GroupsOf(ReadOnlyMemory<byte> prefix)
    {
        var table = directory.Table;
        foreach (var source in WatchSource.Owners(table, prefix) ?? WatchSource.All(table, prefix))
        {
            yield return source.Group;
        }
    }
}
