using Keva.Node.Backups.Changes;
using Keva.Node.Backups.Schedule;

namespace Keva.Tests.Node.Backups.Changes;

/// <summary>The backups 1, 2 and 4 have 400 bytes each. Backup 3 has failed. After each attempt came 100 bytes of changes.</summary>
public sealed class ChangeRetentionTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private static readonly OwnFiles Files = new(
        new long[] { 1, 2, 4 }.ToDictionary(number => Backup(number, number * Hour), _ => 400L),
        new long[] { 1, 2, 3, 4 }.ToDictionary(number => new ChangeFileName("a-00aa", number, 1, number, IsFinished: true), _ => 100L));

    [Fact]
    public void Changes_are_deleted_with_their_backup_unless_they_continue_an_older_one()
    {
        var (first, second) = (Backup(1, Hour), Backup(2, 2 * Hour));

        Assert.Equal([1L, 2, 3], ChangeRetention.DeletedWith([first, second], Files).Select(file => file.Backup));
        Assert.Empty(ChangeRetention.DeletedWith([second], Files));
    }

    [Theory]
    [InlineData(450, new long[0], 50)]
    [InlineData(449, new long[] { 1 }, 149)]
    [InlineData(349, new long[] { 1, 2, 3 }, 249)]
    [InlineData(120, new long[] { 1, 2, 3 }, 20)]
    public void The_bound_costs_the_oldest_changes_but_never_those_since_the_newest_backup(long maxBytes, long[] expired, long room)
    {
        var plan = ChangeRetention.Plan(Files, wantedBytes: 50, maxBytes, freeBytes: null);

        Assert.Equal(expired, plan.Expired.Select(file => file.Backup));
        Assert.Equal(room, plan.Bytes);
        Assert.Equal(maxBytes < 200, plan.WantsBackup);
    }

    [Fact]
    public void Changes_leave_room_for_a_backup_that_has_grown_by_all_of_them()
    {
        for (var free = 0; free < 1000; free += 10)
        {
            var plan = ChangeRetention.Plan(Files, wantedBytes: 50, maxBytes: 1 << 20, free);

            var left = free + (100 * plan.Expired.Count) - plan.Bytes;
            Assert.True(plan.Bytes < 1 || left >= 400 + 100 + plan.Bytes, $"{free} free bytes give {plan}");
            Assert.Equal(free >= 400, plan.Bytes >= 50);
        }
    }

    [Fact]
    public void A_node_that_restarts_again_and_again_keeps_most_of_its_older_backups()
    {
        List<BackupName> files = [.. Enumerable.Range(1, 24).Select(number => Backup(number, number * Hour))];
        for (var number = 25; number < 100; number++)
        {
            files.Add(Backup(number, (24 * Hour) + TimeSpan.FromSeconds(15 * number)));
            var all = new OwnFiles(files.ToDictionary(file => file, _ => 400L), new Dictionary<ChangeFileName, long>());
            files = [.. files.Except(BackupRetention.Expired(all, keep: 24, Hour))];
        }

        Assert.Equal((24, 99), (files.Count, files[^1].Number));
        Assert.InRange(files.Count(file => file.Number <= 24), 17, 18);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(5)]
    [InlineData(24)]
    public void A_crash_loop_keeps_the_changes_just_before_it(int keep)
    {
        // The node restarts soon after its last regular backup, runs for 40 minutes, and then crashes every 15 s.
        var (backups, changes) = (new Dictionary<BackupName, long>(), new Dictionary<ChangeFileName, long>());
        for (var number = 1; number < 100; number++)
        {
            var minutes = number switch { <= 24 => 60.0 * number, 25 => (60 * 24) + 5, _ => (60 * 24) + 45 + (number / 4.0) };
            backups[Backup(number, TimeSpan.FromMinutes(minutes))] = 400;
            var expired = BackupRetention.Expired(new OwnFiles(backups, changes), keep, Hour);
            ChangeRetention.DeletedWith(expired, new OwnFiles(backups, changes)).ToList().ForEach(file => changes.Remove(file));
            expired.ToList().ForEach(backup => backups.Remove(backup));
            foreach (var place in Enumerable.Range(100 * number, number switch { < 24 => 72, 24 => 6, 25 => 48, _ => 1 }))
            {
                changes[new ChangeFileName("a-00aa", number, (ulong)Math.Max(24, number), place, IsFinished: true)] = 100;
            }
        }

        Assert.Equal((keep, 48), (backups.Count, changes.Keys.Count(file => file.Backup == 25)));
    }

    [Fact]
    public void Backups_out_of_turn_pause_longer_each_time_until_a_chain_lasts()
    {
        var schedule = new BackupSchedule(new BackupSettings("/backups", Hour, 24)).OnListed([], default, default).OnReady(default);
        List<double> times = [];
        for (var now = TimeSpan.Zero; now < Hour; now += TimeSpan.FromSeconds(1))
        {
            if (now.TotalSeconds is < 200 or >= 3570 && schedule.AllowsExtra(now))
            {
                times.Add(now.TotalSeconds);
                schedule = schedule.OnExtraEnded(now, now);
            }
        }

        Assert.Equal([2, 12, 32, 72, 152, 3570, 3580], times);
    }

    private static BackupName Backup(long number, TimeSpan time) =>
        new("a-00aa", number, DateTimeOffset.UnixEpoch + time, BackupName.Complete);
}
