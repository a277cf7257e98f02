using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Store.Spaces;

namespace Keva.Node.Routing;

/// <summary>
/// Orders a client's write after a revision that the client has seen. The write waits until this node's counter has reached the revision,
/// and then takes the revision along to its leader. Only time and other nodes raise the counter, so a client cannot push it.
/// </summary>
internal sealed class WriteOrder(IGroupRevisions groups, SpaceDirectory directory, TimeProvider clock)
{
    // A counter lags by the delay of a message. Such a short wait is cheaper than a request to every group.
    private static readonly TimeSpan UsualLag = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(10);

    private static readonly KevaFailure Unknown = new(
        KevaError.UnknownRevision,
        "The cluster cannot confirm the revision in Keva-After, which may be from another cluster, or from before a restore. "
        + "Nothing was done; send the write without that revision.");

    private static readonly KevaFailure CutOff = new(
        KevaError.NotReady, "This node reaches no leader to confirm the revision in Keva-After; nothing was done, ask another node.");

    /// <summary>If false, the caller must ignore the client's revision.</summary>
    public bool IsAvailable => directory.Features.HasGroups;

    /// <inheritdoc cref="RevisionClock.MainRevision"/>
    public long MainRevision => Revisions.MainRevision;

    private RevisionClock Revisions => directory.Revisions;

    /// <summary>Returns whether the next writes through this node get a higher revision. Nearly always, they do.</summary>
    public bool TryFollow(long revision)
    {
        if (revision > Revisions.Now)
        {
            return false;
        }

        Revisions.OrderWritesAfter(revision);
        return true;
    }

    /// <summary>Returns null once the next writes through this node get a higher revision.</summary>
    public async Task<KevaFailure?> FollowAsync(long revision)
    {
        var began = clock.GetTimestamp();
        if (await WaitAsync(revision, () => clock.GetElapsedTime(began) + LagBehind(revision) > UsualLag))
        {
            return null;
        }

        // Once all groups have answered, waiting is useless. A client with a short timeout must get the refusal, too.
        var table = directory.Table;
        Task<bool>[] reads = [.. table.Groups.Select(LearnAsync)];
        var haveAllAnswered = false;
        _ = AwaitAllAsync();
        if (await WaitAsync(revision, () => haveAllAnswered || clock.GetElapsedTime(began) >= MaxWait))
        {
            return null;
        }

        // Clients forget an unknown revision. So a node that is merely cut off must not call it unknown.
        return reads[0].IsCompleted && await reads[0] ? Unknown : CutOff;

        async Task AwaitAllAsync() =>
            haveAllAnswered = (await Task.WhenAll(reads)).All(hasAnswered => hasAnswered) && ReferenceEquals(table, directory.Table);
    }

    private async Task<bool> WaitAsync(long revision, Func<bool> givesUp)
    {
        while (!givesUp() && revision > Revisions.Now)
        {
            await Task.Delay(TimeSpan.FromTicks(Math.Clamp(LagBehind(revision).Ticks, MinPause.Ticks, MaxPause.Ticks)), clock);
        }

        return TryFollow(revision);
    }

    private TimeSpan LagBehind(long revision) =>
        TimeSpan.FromMilliseconds(Math.Clamp((revision - Revisions.Now) / RevisionClock.PerMillisecond, 0, int.MaxValue));

    private async Task<bool> LearnAsync(RaftGroup group)
    {
        var read = await groups.ReadRevisionAsync(group, ReadConsistency.Linearizable);
        Revisions.AdvanceTo(read.StoreRevision);
        return read.Error is null;
    }
}
