using Keva.Cli.Connection;
using Keva.Node.Backups.Moments;
using Keva.Node.Base.Text;

namespace Keva.Cli.Commands.Backups.Fetching;

/// <summary>Builds a backup of a moment from the files that the nodes of a running cluster have.</summary>
internal static class ClusterMoment
{
    // A node's time is rounded down to seconds, and may be a second old.
    private static readonly TimeSpan MaxClockDifference = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    /// <param name="clusterId">The id that the user has named; null for none.</param>
    /// <param name="target">An empty file that can be emptied again.</param>
    /// <param name="destination">Only the keys that it needs are written.</param>
    /// <exception cref="IOException">The nodes' files lack the moment, or cannot be fetched.</exception>
    public static async Task<(BackupSummary Built, RestorePoint Point)> BuildAsync(
        NodeConnection connection,
        RestoreTarget moment,
        string? clusterId,
        Stream target,
        RestoreDestination destination,
        CancellationToken cancellation)
    {
        using var progress = new ProgressLine();
        using var disk = await ClusterDisk.OpenAsync(connection, clusterId, progress, cancellation);
        var listing = disk.Listing;
        if (moment == RestoreTarget.Latest && listing is { SavesChanges: true, Lag: { } lag })
        {
            throw new IOException($"the latest state is unknown: {lag}");
        }

        disk.CacheChanges();
        using var files = new DirectoryReader(disk, progress, cancellation);
        var time = moment.Revision is null ? moment.Time : null;
        if (time is not null)
        {
            files.Warn(await CompareClocksAsync(connection, cancellation));
        }

        if (moment == RestoreTarget.Latest && !listing.SavesChanges)
        {
            files.Warn([$"'latest' is the newest backup, which lacks all later writes: {listing.Lag}"]);
        }

        var cluster = await files.ChooseClusterAsync(disk.ClusterId);
        try
        {
            var (built, point) = await files.BuildAsync(cluster, moment, target, Restart, destination);
            if (moment == RestoreTarget.Latest && point.Moment.Revision < listing.SavedRevision)
            {
                throw new IOException("the latest state is unknown: the newest changes could not be fetched. Try again");
            }

            return (built, point);
        }
        catch (UnrestorableException refusal)
            when (time is not null && refusal.LastGood is { } last && listing.ProvesIdle(last.Moment.Revision, time.Value))
        {
            return await files.BuildAsync(cluster, last.Name, target, Restart, destination);
        }
        catch (UnrestorableException refusal) when (refusal.IsUncovered || listing.Lag is not null)
        {
            string?[] causes = [listing.Lag, refusal.IsUncovered ? ClusterListing.OnlyOwnFiles : null];
            files.Warn(causes.OfType<string>());
            throw;
        }

        bool Restart()
        {
            target.SetLength(0);
            return true;
        }
    }

    /// <summary>An age counts from this machine's time, but the files have the nodes' times. Returns a warning if they differ.</summary>
    private static async Task<string[]> CompareClocksAsync(NodeConnection connection, CancellationToken cancellation)
    {
        var before = TimeProvider.System.GetUtcNow();
        var nodeTime = await connection.ForCluster(Timeout).ReadNodeTimeAsync(cancellation);
        var after = TimeProvider.System.GetUtcNow();
        if (nodeTime is null || (nodeTime >= before - MaxClockDifference && nodeTime <= after + MaxClockDifference))
        {
            return [];
        }

        var difference = AgeText.Format((long)(after - nodeTime.Value).Duration().TotalSeconds);
        return [$"this machine's clock differs from a node's by {difference}, and so does an age such as 10m. A revision needs no clock"];
    }
}
