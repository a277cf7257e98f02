using Keva.Api;
using Keva.Cli.Commands.Backups.Fetching;
using Keva.Tests;

namespace Keva.Cluster.Tests.Backups;

/// <summary>What an undo without a directory concludes from the members' lists of files.</summary>
[Trait(Tier.Name, Tier.Quick)]
public sealed class ClusterListingTests
{
    private const long Revision = 7;

    private static readonly DateTimeOffset Began = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);
    private static readonly TimeSpan AskedAfter = TimeSpan.FromMilliseconds(400);
    private static readonly BackupFilesModel Restarted = new("host", "id", 3600, SavesChanges: true, null, null, [new("a.backup", 1)]);

    [Fact]
    public void The_command_waits_until_the_changes_from_before_its_start_are_saved()
    {
        Assert.False(ListingOf(Saved(ageMs: 401)).IsComplete);
        Assert.False(ListingOf(Saved(ageMs: 400), Saved(ageMs: 401)).IsComplete);
        Assert.True(ListingOf(Saved(ageMs: 400), null).IsComplete);
    }

    [Fact]
    public void The_command_waits_for_a_restarted_node_only_if_no_other_node_has_the_latest_changes()
    {
        Assert.False(ListingOf(Restarted).IsComplete);
        Assert.True(ListingOf(Restarted, Saved(ageMs: 0)).IsComplete);
    }

    [Fact]
    public void A_cluster_that_saves_too_little_is_told_what_to_set()
    {
        var onlyBackups = ListingOf(Restarted with { SavesChanges = false });

        Assert.Contains("backup.directory", ListingOf(null, null).FindObstacle(), StringComparison.Ordinal);
        Assert.Null(onlyBackups.FindObstacle());
        Assert.Contains("backup.changes", onlyBackups.Lag, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, Revision, -5, true)]
    [InlineData(0, Revision, 5, false)]
    [InlineData(0, Revision - 1, -5, false)]
    [InlineData(9_000, Revision, -5, false)]
    public void Only_a_current_node_without_later_writes_proves_a_past_time_idle(long ageMs, long last, int seconds, bool isProven) =>
        Assert.Equal(isProven, ListingOf(Saved(ageMs)).ProvesIdle(last, Began.AddSeconds(seconds)));

    private static BackupFilesModel Saved(long ageMs) => Restarted with { Changes = new SavedChangesModel("chain", 1, Revision, ageMs) };

    private static ClusterListing ListingOf(params BackupFilesModel?[] lists) =>
        new([.. lists.Select(list => MemberListing.Of("host", list, AskedAfter))], Began);
}
