using Keva.Node.Backups.Changes;
using Keva.Node.Backups.Schedule;
using Keva.Node.Telemetry.Measuring;

namespace Keva.Tests.Node.Backups.Schedule;

/// <summary>The node has the backups 1 to 3 of 10 MiB each. After each came 100 MiB of changes. Its reserve is 1 GiB.</summary>
public sealed class BackupBudgetTests
{
    private const long MiB = 1 << 20;
    private const long GiB = 1 << 30;
    private const string Owner = "db-1-00000000000000bb";
    private const string Former = "db-1-00000000000000aa";

    private readonly List<(string Name, long Bytes)> files = [.. new[] { 1, 2, 3 }.SelectMany(number => FilesOf(Owner, number))];

    [Theory]
    [InlineData(0, 100 * GiB, GiB)]
    [InlineData(GiB, 100 * GiB, 16 * GiB)]
    [InlineData(GiB, 5 * GiB, (3 * GiB) + (330 * MiB))]
    [InlineData(0, 500 * MiB, 0)]
    public void The_budget_follows_the_data_and_the_free_disk(long dataBytes, long freeBytes, long budget) =>
        Assert.Equal(budget, BudgetOf(freeBytes, dataBytes).MakeRoom(wantedBytes: 0).Budget);

    [Fact]
    public void A_disk_that_is_smaller_than_the_usual_reserve_gets_backups()
    {
        var disk = new DiskUsage(FreeBytes: 400 * MiB, SizeBytes: 512 * MiB, JournalBytes: 20 * MiB, CheckpointBytes: 2 * MiB);

        Assert.Equal(250 * MiB, new BackupBudget([], Owner, disk, lowDiskBytes: GiB, keep: 24).MakeRoom(wantedBytes: 0).Room);
    }

    [Fact]
    public void Deleting_all_keys_costs_no_backup()
    {
        files.AddRange([(BackupOf(Owner, 4), 2 * GiB), (BackupOf(Owner, 5), 2 * GiB), (BackupOf(Owner, 6), 100)]);

        Assert.Empty(BudgetOf(freeBytes: 100 * GiB).MakeRoom(wantedBytes: 0).Expired);
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(1, 1)]
    [InlineData(111, 2)]
    [InlineData(300, 2)]
    public void The_oldest_backups_make_room_after_their_changes_and_the_newest_one_stays(long wantedMiB, int expired)
    {
        var plan = BudgetOf(freeBytes: GiB).MakeRoom(wantedMiB * MiB);

        Assert.Equal(files.Take(2 * expired).Select(file => file.Name), plan.Expired);
        Assert.Equal(expired * 110 * MiB, plan.Room);
    }

    [Fact]
    public void Backups_leave_half_of_the_budget_to_changes()
    {
        files.AddRange(Enumerable.Range(4, 10).Select(number => (BackupOf(Owner, number), 100 * MiB)));

        var plan = BudgetOf(freeBytes: 100 * GiB).MakeRoom(wantedBytes: 0);

        Assert.Equal(BackupOf(Owner, 5), plan.Expired[^1]);
    }

    [Fact]
    public void The_files_of_a_former_cluster_go_first_and_foreign_files_stay()
    {
        var own = files.ToArray();
        files.AddRange([.. FilesOf(Former, 7), .. FilesOf("db-10-00000000000000bb", 1), ("notes.txt", GiB), (own[1].Name + ".gz", GiB)]);

        var low = BudgetOf(freeBytes: GiB - 1).GiveWay(wasRefused: false);
        var full = BudgetOf(freeBytes: 0).GiveWay(wasRefused: false);

        Assert.Equal(FilesOf(Former, 7).Select(file => file.Name), low.Expired);
        Assert.Equal(FilesOf(Former, 7).Concat(own).Select(file => file.Name), full.Expired);
    }

    [Theory]
    [InlineData(292, false)]
    [InlineData(291, true)]
    public void The_newest_backup_gives_way_only_when_half_of_the_reserve_is_used(long freeMiB, bool deletesAll)
    {
        var plan = BudgetOf(freeMiB * MiB).GiveWay(wasRefused: false);

        Assert.Equal(deletesAll, plan.DeletesAll);
        Assert.Equal(deletesAll ? 6 : 4, plan.Expired.Count);
    }

    [Theory]
    [InlineData(220, true, false)]
    [InlineData(221, true, true)]
    [InlineData(221, false, false)]
    [InlineData(331, true, false)]
    public void A_backup_that_fits_only_alone_replaces_the_newest_one(long dataMiB, bool wasRefused, bool deletesAll) =>
        Assert.Equal(deletesAll, BudgetOf(freeBytes: GiB + (dataMiB * MiB), dataMiB * MiB).GiveWay(wasRefused).DeletesAll);

    [Fact]
    public void The_changes_that_wait_for_their_first_backup_stay()
    {
        files.RemoveAll(file => file.Name != FilesOf(Owner, 1)[0].Name);
        files.Add((BackupOf(Owner, 1, BackupName.Unfinished), MiB));

        var plan = BudgetOf(freeBytes: GiB).MakeRoom(wantedBytes: MiB);

        Assert.Equal((0, 0), (plan.Expired.Count, plan.Room));
    }

    [Theory]
    [InlineData(4, false)]
    [InlineData(3, true)]
    public void The_files_of_a_former_cluster_go_once_the_present_cluster_has_all_its_backups(int keep, bool areGone)
    {
        files.AddRange(FilesOf(Former, 7));

        var plan = BudgetOf(freeBytes: 100 * GiB, keep: keep).MakeRoom(wantedBytes: 0);

        Assert.Equal(areGone ? FilesOf(Former, 7).Select(file => file.Name) : [], plan.Expired);
    }

    private static string BackupOf(string owner, int number, string extension = BackupName.Complete) =>
        new BackupName(owner, number, DateTimeOffset.UnixEpoch.AddHours(number), extension).ToString();

    private static (string Name, long Bytes)[] FilesOf(string owner, int number) =>
    [
        (new ChangeFileName(owner, number, Chain: 1, number, IsFinished: true).ToString(), 100 * MiB),
        (BackupOf(owner, number), 10 * MiB),
    ];

    private BackupBudget BudgetOf(long freeBytes, long dataBytes = 0, int keep = 24) =>
        new(files, Owner, new DiskUsage(freeBytes, SizeBytes: 200 * GiB, JournalBytes: 0, dataBytes), lowDiskBytes: GiB, keep);
}
