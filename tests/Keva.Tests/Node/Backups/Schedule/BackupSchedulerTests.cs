using Keva.Node.Backups.Files;
using Keva.Node.Backups.Moments;
using Keva.Node.Backups.Schedule;
using Keva.Node.Backups.Transfer;
using Keva.Node.Hosting;
using Keva.Node.Telemetry.Measuring;
using Keva.Tests.Journal.Support;
using Keva.Tests.Node.Backups.Files;
using Keva.Tests.Node.Http;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Tests.Node.Backups.Schedule;

/// <summary>Scheduled backups into a real directory. Each test begins with one good backup, and the node keeps only one.</summary>
public sealed class BackupSchedulerTests : IAsyncLifetime
{
    private const long LowDiskBytes = 1L << 50;

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Interval = TimeSpan.FromHours(1);

    private readonly TemporaryDirectory directory = new();
    private readonly ManualTime time = new();
    private readonly BackupSlot slot = new();
    private readonly ManualResetEventSlim diskAnswers = new(initialState: true);
    private readonly TaskCompletionSource hanging = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<FakeSnapshot> snapshots = [];
    private readonly BackupScheduler scheduler;
    private string[] keys = ["a", "b", "c"];
    private BackupSpace[]? groups;
    private long freeBytes = 2 * LowDiskBytes;
    private int roomInFiles = int.MaxValue;
    private string first = "";
    private TimeSpan openingTime;

    public BackupSchedulerTests() => scheduler = new BackupScheduler(
        new BackupSettings(directory.Path, Interval, Keep: 1),
        new BackupPorts(
            _ => Task.FromResult(Open()),
            slot,
            () => Views.Leading("host1"),
            () => BackupsOnDisk.OpenDirectory(directory.Path, time),
            QueryDisk,
            LowDiskBytes)
        {
            SharesDisk = () => false,
            NewChainId = () => 1,
        },
        time,
        NullLogger.Instance);

    public async ValueTask InitializeAsync()
    {
        await scheduler.TickAsync();
        await NextTurnAsync();
        first = Assert.Single(Files("*"));
    }

    public async ValueTask DisposeAsync()
    {
        await scheduler.DisposeAsync();
        diskAnswers.Set();
        directory.Dispose();
    }

    [Fact]
    public async Task A_new_backup_replaces_only_the_files_of_its_own_node_and_cluster()
    {
        string[] foreign =
        [
            "host1-00000000000000bb-000001-19700101T000000Z.backup", "host10-00000000000000aa-000001-19700101T000000Z.new", first + ".gz",
        ];
        foreach (var file in foreign.Append("host1-00000000000000aa-000002-19700101T000000Z.new"))
        {
            await File.WriteAllTextAsync(directory.File(file), "x");
        }

        await NextTurnAsync();

        var own = Assert.Single(Files("*").Except(foreign));
        Assert.NotEqual(first, own);
        Assert.Empty(foreign.Except(Files("*")));
        Assert.Equal(keys.Length, (await SampleBackup.ReadAsync(await File.ReadAllBytesAsync(directory.File(own)))).Count);
    }

    [Fact]
    public async Task A_backup_that_fails_its_check_replaces_nothing()
    {
        keys = ["b", "a"];
        await NextTurnAsync();
        await NextTurnAsync();
        await AssertFailedAsync("damaged");

        keys = ["a"];
        await AssertRecoversAsync();
    }

    [Fact]
    public async Task A_backup_that_lacks_a_group_replaces_nothing()
    {
        groups = [new("cache/", 1, 0, 0, IsMissing: true)];
        await NextTurnAsync();
        await NextTurnAsync();
        await AssertFailedAsync("cache/");
        Assert.Single(Files("*.partial"));

        groups = null;
        await AssertRecoversAsync();
    }

    [Fact]
    public async Task A_partial_backup_stays_while_no_later_backup_has_one_of_its_groups()
    {
        groups = [new("cache/", 1, 0, 0, IsMissing: true), new("shop/", 2, 1, 1, IsMissing: false)];
        await NextTurnAsync();
        await NextTurnAsync();
        var withShop = Assert.Single(Files("*.partial"));

        groups = [new("cache/", 1, 0, 0, IsMissing: true), new("shop/", 2, 0, 0, IsMissing: true)];
        for (var interval = 0; interval < 3; interval++)
        {
            await NextTurnAsync();
            Assert.Single(Files("*.partial").Except([withShop]));
            Assert.Contains(withShop, Files("*.partial"));
        }

        groups = null;
        await AssertRecoversAsync();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(30)]
    public async Task With_room_for_one_more_file_complete_backups_resume_after_a_long_outage_of_a_group(int partialsOfOlderRelease)
    {
        roomInFiles = 2;
        for (var number = 2; number < 2 + partialsOfOlderRelease; number++)
        {
            await File.WriteAllTextAsync(directory.File($"host1-00000000000000aa-{number:000000}-19700101T000000Z.partial"), "x");
        }

        groups = [new("cache/", 1, 0, 0, IsMissing: true)];
        await NextTurnAsync();
        for (var interval = 0; interval < 10; interval++)
        {
            await NextTurnAsync();
            await AssertFailedAsync("cache/");
            Assert.Single(Files("*.partial"));
        }

        groups = null;
        await AssertRecoversAsync();
    }

    [Fact]
    public async Task A_backup_leaves_space_for_the_journal()
    {
        freeBytes = LowDiskBytes;
        await NextTurnAsync();
        await AssertFailedAsync("journal");

        freeBytes = 2 * LowDiskBytes;
        await AssertRecoversAsync();
    }

    [Fact]
    public async Task A_hung_directory_holds_no_snapshot_open()
    {
        diskAnswers.Reset();
        var tick = NextTurnAsync();
        await hanging.Task.WaitAsync(Deadline);
        while (!tick.IsCompleted)
        {
            time.Advance(time.IsWaitedFor ? BackupDirectory.Timeout : TimeSpan.Zero);
            await Task.Yield();
        }

        await tick;
        await NextTurnAsync();
        await AssertFailedAsync("does not answer");
        Assert.Equal(2, snapshots.Count);

        diskAnswers.Set();
        Assert.True(SpinWait.SpinUntil(() => Files("*.new").Length == 0, Deadline));
        await AssertRecoversAsync();
    }

    [Fact]
    public async Task A_scheduled_backup_gives_way_to_a_requested_backup_without_a_warning()
    {
        diskAnswers.Reset();
        var tick = NextTurnAsync();
        await hanging.Task.WaitAsync(Deadline);

        Assert.True(slot.TryBeginRequested());
        await tick;
        await scheduler.TickAsync().WaitAsync(Deadline);

        Assert.Equal([true, true], snapshots.Select(snapshot => snapshot.Closed.Task.IsCompleted));
        Assert.Null(scheduler.Status.Problem);
        slot.EndRequested();
        diskAnswers.Set();
        await AssertRecoversAsync();
    }

    /// <summary>An opening that has waited for a leader may bring writes that began during that wait.</summary>
    [Fact]
    public async Task A_backup_counts_for_a_restore_only_from_the_end_of_its_opening()
    {
        openingTime = TimeSpan.FromSeconds(3);
        await NextTurnAsync();

        await using var file = File.OpenRead(directory.File(Assert.Single(Files("*"))));
        using var reader = new BackupReader(file, "the backup");
        var description = await reader.BeginAsync(CancellationToken.None);

        Assert.Equal(description.TakenAt + openingTime, new StoredBackup("", 0, description, HasKeys: true).Moment.Time);
    }

    private Task NextTurnAsync()
    {
        time.Advance(Interval);
        return scheduler.TickAsync().WaitAsync(Deadline);
    }

    private async Task AssertFailedAsync(string problem)
    {
        Assert.Contains(problem, scheduler.Status.Problem, StringComparison.Ordinal);
        Assert.Equal(first, scheduler.Status.File);
        Assert.Equal(first, Assert.Single(Files("*.backup")));
        await Task.WhenAll(snapshots.Select(snapshot => snapshot.Closed.Task)).WaitAsync(Deadline);
    }

    private async Task AssertRecoversAsync()
    {
        await NextTurnAsync();
        Assert.Null(scheduler.Status.Problem);
        Assert.NotEqual(first, Assert.Single(Files("*")));
    }

    private string[] Files(string pattern) => [.. new DirectoryInfo(directory.Path).GetFiles(pattern).Select(file => file.Name)];

    private BackupOpening Open()
    {
        time.Advance(openingTime);
        snapshots.Add(new FakeSnapshot(keys, chunk: 2, revision: 7));
        return new BackupOpening(snapshots[^1], null) { Groups = groups };
    }

    /// <summary>Runs in the middle of a write, so it can make the write hang.</summary>
    private DiskUsage QueryDisk()
    {
        if (!diskAnswers.IsSet)
        {
            hanging.TrySetResult();
            diskAnswers.Wait();
        }

        return Files("*").Length > roomInFiles
            ? throw new IOException("No space left on device")
            : new DiskUsage(freeBytes, freeBytes, JournalBytes: 0, CheckpointBytes: 0);
    }
}
