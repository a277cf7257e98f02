using Keva.Node.Backups.Schedule;
using Keva.Node.Telemetry.Measuring;

namespace Keva.Tests.Node.Backups.Schedule;

/// <summary>When a node backs up, what it deletes, and when it warns.</summary>
public sealed class BackupScheduleTests
{
    private const string Owner = "host1-00aa";
    private const int Keep = 5;
    private const int Seeds = 50;
    private const int StepsPerDay = 24 * 60 * 6;

    private static readonly TimeSpan Step = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly BackupSettings Settings = new("/backups", Hour, Keep);

    [Fact]
    public void A_node_in_a_crash_loop_backs_up_once_per_interval_and_knows_the_age_of_its_backup()
    {
        for (var seed = 0; seed < Seeds; seed++)
        {
            var random = new Random(seed);
            var node = new ModelNode(new BackupTurn(random.Next(3), 3));
            node.Run(6);
            for (var steps = 0; steps < StepsPerDay;)
            {
                var life = random.Next(1, 30);
                node.Restart();
                node.Run(life);
                steps += life;
                Assert.Equal((long)(node.WallClock - node.Files[^1].Time).TotalSeconds, node.Schedule.StatusAt(node.Now).AgeSeconds);
                Assert.Null(node.Problem);
            }

            Assert.InRange(node.Files[^1].Number, 24, 26);
        }
    }

    [Fact]
    public void The_newest_complete_backups_survive_faults_and_clock_jumps_and_backups_resume_afterwards()
    {
        for (var seed = 0; seed < Seeds; seed++)
        {
            var random = new Random(seed);
            var node = new ModelNode(new BackupTurn(random.Next(5), 5));
            for (var round = 0; round < 40; round++)
            {
                node.WallClock += random.Next(3) == 0 ? TimeSpan.FromMinutes(random.Next(-100_000, 100_000)) : TimeSpan.Zero;
                (node.IsDiskFull, node.LacksGroup) = (random.Next(4) == 0, random.Next(4) == 0);
                if (random.Next(2) == 0)
                {
                    node.Restart();
                }

                var before = node.Files.ToArray();
                node.Run(random.Next(1, 600));
                Assert.Empty(node.Written.Where(name => name.IsComplete).TakeLast(Keep - 1).Except(node.Files));
                Assert.Empty(node.Written.TakeLast(1).Except(node.Files));
                Assert.InRange(node.Files.Count, 0, Keep);
                Assert.True(!node.IsDiskFull || before.All(node.Files.Contains), $"seed {seed} has deleted a file");
            }

            (node.IsDiskFull, node.LacksGroup) = (false, false);
            var written = node.Written.Count;
            node.Run(StepsPerDay / 4);
            Assert.InRange(node.Written.Count - written, 5, 8);
            Assert.Equal(Keep, node.Files.Count);
            Assert.Null(node.Problem);
        }
    }

    [Fact]
    public void Members_that_start_together_take_turns()
    {
        var minutes = Enumerable.Range(0, 3).Select(rank =>
        {
            var node = new ModelNode(new BackupTurn(rank, 3));
            node.Run(StepsPerDay);
            return node.Files[^1].Time.Minute;
        });

        Assert.Equal([0, 20, 40], minutes);
    }

    [Fact]
    public void While_a_group_does_not_serve_the_node_warns_and_writes_one_partial_backup_per_interval()
    {
        var node = new ModelNode(new BackupTurn(0, 1)) { LacksGroup = true };
        node.Run(2);
        Assert.Null(node.Problem);
        Assert.Empty(node.Files);

        node.Run(StepsPerDay);

        Assert.NotNull(node.Problem);
        Assert.Null(node.Schedule.StatusAt(node.Now).AgeSeconds);
        Assert.InRange(node.Written.Count, 23, 25);
    }

    [Fact]
    public void A_node_that_never_becomes_ready_warns_after_two_intervals()
    {
        var schedule = new BackupSchedule(Settings).OnListed([], TimeSpan.Zero, DateTimeOffset.UnixEpoch);

        Assert.False(schedule.IsBackupDue(new BackupTurn(0, 1), Hour));
        Assert.Null(schedule.StatusAt(2 * Hour).Problem);
        Assert.NotNull(schedule.StatusAt(2.1 * Hour).Problem);
    }

    [Theory]
    [InlineData("host1-00aa-000017-20261122T031500Z.backup", true)]
    [InlineData("host1-00aa-1000000-20261122T031500Z.partial", true)]
    [InlineData("host10-00aa-000017-20261122T031500Z.backup", false)]
    [InlineData("Host1-00aa-000017-20261122T031500Z.backup", false)]
    [InlineData("host1-00bb-000017-20261122T031500Z.backup", false)]
    [InlineData("host1-00aa-000017-00aa-000017-20261122T031500Z.backup", false)]
    [InlineData("host1-00aa-17-20261122T031500Z.backup", false)]
    [InlineData("host1-00aa-000017-20261122T031500Z.backup.gz", false)]
    public void A_node_owns_only_the_names_that_it_writes(string file, bool isOwn) =>
        Assert.Equal(isOwn, BackupName.Parse(file, Owner) is not null);

    [Theory]
    [InlineData(5000, 1304, 1304, true)]
    [InlineData(1400, 1303, 1303, false)]
    [InlineData(500, 500, 9000, true)]
    [InlineData(500, 240, 9000, false)]
    [InlineData(5000, 5000, 10, true)]
    public void A_backup_stops_only_if_it_takes_the_reserve_of_the_journal(long mibAtStart, long mibFree, long mibInTarget, bool continues)
    {
        var reserve = new JournalReserve(lowDiskBytes: 1000 << 20);
        var disk = new DiskUsage(mibAtStart << 20, SizeBytes: 1L << 40, JournalBytes: 100 << 20, CheckpointBytes: 200 << 20);
        Assert.Null(reserve.Refuse(4 << 20, disk, mibInTarget << 20));

        Assert.Equal(continues, reserve.Refuse(4 << 20, disk with { FreeBytes = mibFree << 20 }, mibInTarget << 20) is null);
    }

    /// <summary>A node whose backups take no time, and whose directory is a list.</summary>
    private sealed class ModelNode(BackupTurn turn)
    {
        public BackupSchedule Schedule { get; private set; } = new(Settings);

        public TimeSpan Now { get; private set; }

        public DateTimeOffset WallClock { get; set; } = DateTimeOffset.UnixEpoch;

        public bool IsDiskFull { get; set; }

        public bool LacksGroup { get; set; }

        public List<BackupName> Files { get; } = [];

        public List<BackupName> Written { get; } = [];

        public string? Problem => Schedule.StatusAt(Now).Problem;

        public void Restart() => (Schedule, Now) = (new BackupSchedule(Settings), TimeSpan.Zero);

        public void Run(int steps)
        {
            for (var i = 0; i < steps; i++)
            {
                (Now, WallClock) = (Now + Step, WallClock + Step);
                Schedule = (Schedule.IsListingDue(Now) ? Schedule.OnListed(Files, Now, WallClock) : Schedule).OnReady(Now);
                if (Schedule.IsBackupDue(turn, Now))
                {
                    BackUp();
                }
            }
        }

        private void BackUp()
        {
            if (!IsDiskFull && (!LacksGroup || Schedule.AcceptsPartial(Now)))
            {
                var extension = LacksGroup ? BackupName.Partial : BackupName.Complete;
                var name = new BackupName(Owner, BackupRetention.NextNumber(Files), WallClock, extension);
                Files.Add(name);
                Files.RemoveAll(BackupRetention.Expired(Files, Keep).Contains);
                Written.Add(name);
                Schedule = Schedule.OnWritten(name, Now);
            }

            Schedule = IsDiskFull || LacksGroup ? Schedule.OnFailed("fault", isTransient: !IsDiskFull, Now) : Schedule;
        }
    }
}
