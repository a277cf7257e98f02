using Keva.Journal.Storage;
using Keva.Node.Telemetry.Measuring;
using Keva.Tests.Node.Configuration;

namespace Keva.Tests.Node.Telemetry;

public sealed class DiskGaugeTests
{
    [Fact]
    public async Task A_hung_disk_does_not_block_the_gauge_and_the_stall_time_is_reported()
    {
        var clock = new ManualTime();
        using var answer = new ManualResetEventSlim();
        var asked = 0;
        using var gauge = new DiskGauge(
            () =>
            {
                Interlocked.Increment(ref asked);
                answer.Wait(TimeSpan.FromSeconds(20));
                return new DiskUsage(1, 2, 3, 4);
            },
            clock);
        Assert.Equal(TimeSpan.Zero, gauge.PendingFor);
        gauge.Refresh();
        clock.Advance(TimeSpan.FromSeconds(12));
        gauge.Refresh();
        Assert.Null(gauge.Latest);
        Assert.Equal(TimeSpan.FromSeconds(12), gauge.PendingFor);
        answer.Set();
        var deadline = DateTime.UtcNow.AddSeconds(20);
        while (gauge.PendingFor > TimeSpan.Zero)
        {
            Assert.True(DateTime.UtcNow < deadline, "the answer comes");
            await Task.Yield();
        }

        Assert.Equal((new DiskUsage(1, 2, 3, 4), 1), (gauge.Latest, asked));
    }

    [Fact]
    public void Disk_usage_reports_free_space_and_file_sizes()
    {
        using var directory = new TemporaryDirectory();
        directory.Write("journal.db", new string('x', 100));
        directory.Write("journal.db-wal", new string('x', 50));
        var usage = DiskUsage.Query(
            directory.Path, Path.Combine(directory.Path, "journal.db"), Path.Combine(directory.Path, "checkpoint.db"))!;
        Assert.Equal((150, 0), (usage.JournalBytes, usage.CheckpointBytes));
        Assert.InRange(usage.FreeBytes, 1, usage.SizeBytes);
    }

    [Fact]
    public void Measuring_a_missing_directory_returns_null()
    {
        var nowhere = Path.Combine(Path.GetTempPath(), $"keva-nowhere-{Guid.NewGuid():N}");
        Assert.Null(DiskUsage.Query(nowhere, nowhere, nowhere));
        Assert.Null(SyncProbe.MedianOf(nowhere, TimeSpan.FromMilliseconds(100)));
    }

    [Fact]
    public void A_probe_of_the_disk_leaves_nothing_behind()
    {
        using var directory = new TemporaryDirectory();
        Assert.True(SyncProbe.MedianOf(directory.Path, TimeSpan.FromMilliseconds(100)) > TimeSpan.Zero);
        Assert.Null(SyncProbe.MedianOf(directory.Path, TimeSpan.Zero));
        Assert.Empty(Directory.GetFiles(directory.Path));
    }
}
