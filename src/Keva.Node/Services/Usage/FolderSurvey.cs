using Akka.Actor;
using Keva.Api;
using Keva.Node.Contracts;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Group.State;
using Keva.Node.Routing;
using Keva.Node.Routing.Forwarding;
using Keva.Store;
using Keva.Store.Spaces;

namespace Keva.Node.Services.Usage;

/// <summary>
/// Adds up the keys by folder. One replica of each Raft group counts, so each key counts once. The sums may be stale. They show one
/// moment, unless a group cannot reach the revision of the others, or keys are moving.
/// </summary>
internal sealed class FolderSurvey(ServiceSetup setup, IKeyStore keys)
{
    // Each survey reads all keys below its prefix.
    private const int MaxRunning = 4;

    private static readonly TimeSpan MinRefreshInterval = TimeSpan.FromSeconds(5);

    // The sums are also wanted while a group has no leader.
    private static readonly TimeSpan MaxWaitForRevision = TimeSpan.FromSeconds(1);

    private int running;
    private volatile FolderModel? largest;
    private Task refreshing = Task.CompletedTask;
    private TimeSpan refreshAt;

    /// <summary>
    /// A group that has left out small folders may have keys in any folder that it does not list. The sum of such a folder is unknown, so
    /// the result leaves that folder out.
    /// </summary>
    public static FoldersModel Combine(IReadOnlyCollection<FoldersModel> groups, IReadOnlyList<string> missing)
    {
        var cut = groups.Count(group => group.More);
        var folders = groups.SelectMany(group => group.Folders, (group, folder) => (IsOfCut: group.More, Folder: folder))
            .GroupBy(one => one.Folder.Prefix, StringComparer.Ordinal)
            .Where(same => same.Count(one => one.IsOfCut) >= cut)
            .Select(same => new FolderModel(same.Key, same.Sum(one => one.Folder.Keys), same.Sum(one => one.Folder.Bytes)))
            .OrderByDescending(folder => folder.Bytes)
            .ThenBy(folder => folder.Prefix, StringComparer.Ordinal)
            .ToArray();
        return new FoldersModel(
            groups.Sum(group => group.Keys),
            groups.Sum(group => group.Bytes),
            [.. folders.Take(FolderScan.MaxFolders)],
            cut > 0 || folders.Length > FolderScan.MaxFolders,
            missing);
    }

    /// <summary>Returns null if too many surveys are running.</summary>
    public async Task<FoldersModel?> RunAsync(ReadOnlyMemory<byte> prefix)
    {
        try
        {
            var surveys = Interlocked.Increment(ref running);
            if (surveys > MaxRunning)
            {
                return null;
            }

            RaftGroup[] groups =
                [RaftGroup.Main, .. new KeyGroups(setup.Spaces.Table).Overlapping(prefix).Select(one => new RaftGroup(one))];
            var revision = await FindCommonRevisionAsync(prefix);

            // A group that has none of the keys need not reach the revision.
            var ranges = setup.Spaces.Table.Layout.Homes.In(KeyInterval.ForPrefix(prefix));
            var owners = ranges.SelectMany(range => range.Home.Groups).ToHashSet(StringComparer.Ordinal);
            var sums = await Task.WhenAll(groups.Select(group => SumAsync(group, prefix, owners.Contains(group.Name) ? revision : 0)));
            return Combine([.. sums.OfType<FoldersModel>()], [.. groups.Where((_, i) => sums[i] is null).Select(NameOf)]);
        }
        finally
        {
            Interlocked.Decrement(ref running);
        }
    }

    /// <summary>Returns the largest folder in this node's replicas, as of the last count, and counts again if that is due.</summary>
    public FolderModel? PollLargest()
    {
        if (refreshing.IsCompleted && setup.Clock.GetElapsedTime(0) >= refreshAt)
        {
            refreshing = RefreshAsync();
        }

        return largest;
    }

    private static string NameOf(RaftGroup group) => group.IsMain ? "the main group" : group.Name;

    private async Task RefreshAsync()
    {
        var began = setup.Clock.GetElapsedTime(0);
        var sums = await Task.WhenAll(setup.Spaces.Table.Groups.Select(group => SumHereAsync(new SumFolders(group.Number, default))));
        largest = Combine([.. sums.OfType<FoldersModel>()], []).Folders is [var first, ..] ? first : null;

        // With this pause, counting takes a hundredth of a processor.
        refreshAt = began + MinRefreshInterval + (100 * (setup.Clock.GetElapsedTime(0) - began));
    }

    /// <summary>A list brings all its groups to one revision. Returns 0 if that fails, or if one group has all keys.</summary>
    private async Task<long> FindCommonRevisionAsync(ReadOnlyMemory<byte> prefix)
    {
        if (!setup.Spaces.Features.HasGroups || new KeyGroups(setup.Spaces.Table).IsInOneGroup(prefix, out _))
        {
            return 0;
        }

        try
        {
            var range = new KeyRange { Prefix = prefix, Limit = 1, SkipsUnavailable = true };
            var page = await keys.ListAsync(range).WaitAsync(MaxWaitForRevision, setup.Clock, CancellationToken.None);
            return page.Error is null ? page.StoreRevision : 0;
        }
        catch (TimeoutException)
        {
            return 0;
        }
    }

    private async Task<FoldersModel?> SumAsync(RaftGroup group, ReadOnlyMemory<byte> prefix, long revision)
    {
        var request = new SumFolders(group.Number, prefix, revision);
        var sums = await SumHereAsync(request);
        if (sums is not null || group.Record is not { } space)
        {
            return sums;
        }

        var view = setup.Views.Current;
        var connected = SpaceMembers.Possible(space)
            .Select(view.FindMember)
            .OfType<MemberView>()
            .Where(member => member.Id != view.Self && member.Capabilities is not null);
        foreach (var member in connected.OrderBy(member => member.Status != MemberStatus.Up))
        {
            sums = await AskAsync<ForwarderActor>(new AskMember(member.Id, request));
            if (sums is not null)
            {
                return sums;
            }
        }

        return null;
    }

    private Task<FoldersModel?> SumHereAsync(SumFolders request) => AskAsync<RoutingActor>(request);

    private async Task<FoldersModel?> AskAsync<TActor>(object request)
        where TActor : ActorBase
    {
        if (!setup.Actors.TryGet<TActor>(out var actor))
        {
            return null;
        }

        var answer = await actor.AskWithinAsync<FolderSums>(request, setup.RequestTimeout, setup.Clock);
        return answer?.Sums;
    }
}
