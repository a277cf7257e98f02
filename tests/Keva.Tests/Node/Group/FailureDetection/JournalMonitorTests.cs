using Keva.Journal;
using Keva.Node.Group.FailureDetection;
using Keva.Raft.Messages;

namespace Keva.Tests.Node.Group.FailureDetection;

public sealed class JournalMonitorTests
{
    private static readonly StorageProblem Full = new(StorageProblemKind.DiskFull, "the disk is full");

    [Fact]
    public void A_group_that_has_not_written_yet_knows_of_a_full_disk()
    {
        var monitor = new JournalMonitor(() => TimeSpan.Zero, () => StorageProblemKind.DiskFull);

        Assert.Equal((JournalCondition.DiskFull, true), (monitor.Check(), monitor.LacksOnlySpace));
    }

    [Fact]
    public void A_full_disk_that_becomes_read_only_has_no_reserve()
    {
        var monitor = new JournalMonitor(() => TimeSpan.Zero, () => StorageProblemKind.ReadOnly);

        monitor.OnProblem(Full);

        Assert.False(monitor.LacksOnlySpace);
    }

    [Fact]
    public void A_full_disk_that_hangs_has_no_reserve()
    {
        var monitor = new JournalMonitor(() => JournalMonitor.StallTimeout, () => StorageProblemKind.DiskFull);

        monitor.OnProblem(Full);

        Assert.False(monitor.LacksOnlySpace);
    }
}
