using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Routing.Merging;
using Keva.Node.Watching;
using Keva.Store;

namespace Keva.Node.Routing;

/// <summary>Begins watches in a cluster whose Raft groups share one order of revisions.</summary>
internal sealed class OrderedWatches(GroupStores stores, SpaceDirectory directory)
{
    public static readonly KevaFailure SpaceIsGone = new(
        KevaError.Compacted, "A space with some of these keys was deleted or rebuilt; begin a new watch, and list the keys again.");

    public async Task<MergedWatch> WatchAsync(ReadOnlyMemory<byte> prefix, WatchCursor? since, CancellationToken cancellation)
    {
        var ahead = since?.ByGroup;
        if (since is not null && await ValidateResumeAsync(prefix, since) is { } refusal)
        {
            return MergedWatch.Refused(refusal);
        }

        var watch = (ahead is null ? await WatchOwnReplicaAsync(prefix, since?.Common, cancellation) : null)
            ?? await stores.Merges!().WatchAsync(watcher => new WatchKeys(prefix, since?.Common, watcher) { Ahead = ahead }, cancellation);
        return new MergedWatch([new GroupWatch(0, watch, since?.Common)]) { Ahead = ahead };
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

    private async Task<KevaFailure?> ValidateResumeAsync(ReadOnlyMemory<byte> prefix, WatchCursor since)
    {
        var highest = since.Spaces.Values.Append(since.Revision).Max();
        if (await new CommonRevision(stores, directory).ValidateReachedAsync(GroupsOf(prefix), highest) is { } future)
        {
            return future;
        }

        if (since.Spaces.Any(IsUnknown)
            && (await stores.ReadRevisionAsync(RaftGroup.Main, ReadConsistency.Linearizable)).Error is { } unread)
        {
            return unread;
        }

        return since.Spaces.Any(IsUnknown) ? SpaceIsGone : null;

        bool IsUnknown(KeyValuePair<uint, long> named) => directory.Table.Groups.All(group => group.Number != named.Key);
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
