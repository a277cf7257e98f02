using Keva.Node.Telemetry.Warnings;
using Keva.Tests.Node.Http;
using Microsoft.Extensions.Logging;

namespace Keva.Tests.Node.Telemetry;

public sealed class WarningMonitorTests
{
    private static readonly NodeMeasurements Measurements = new(
        TimeSpan.FromHours(1),
        DateTimeOffset.UnixEpoch,
        Views.Leading("host1"),
        Consensus: null,
        Journal: null,
        TimeSpan.Zero,
        TimeSpan.Zero,
        CheckpointFailures: 0,
        CheckpointDamage: null,
        Disk: null,
        TimeSpan.Zero,
        [])
    {
        PollLargestFolder = () => null,
    };

    private readonly RecordingLogger log = new();

    [Fact]
    public async Task The_monitor_publishes_the_findings_of_its_rules_after_it_starts()
    {
        var board = new WarningRegistry(log);
        using var watch = new WarningMonitor(() => Measurements, [new AlwaysFiringRule()], board, log);
        Assert.Empty(board.Current);
        watch.Start(TimeProvider.System);
        await UntilAsync(() => board.Current.Count == 1);
        Assert.Equal(new Warning("always", Measurements.WallClock, "It is so.", "Nothing can be done."), board.Current[0]);
    }

    [Fact]
    public async Task The_monitor_logs_an_error_and_stops_if_measuring_throws()
    {
        var checks = 0;
        var watch = new WarningMonitor(
            () =>
            {
                checks++;
                throw new InvalidOperationException("as it happens");
            },
            [],
            new WarningRegistry(log),
            log);
        watch.Start(TimeProvider.System);
        await UntilAsync(() => log.Lines.Count > 0);
        watch.Dispose();
        Assert.Equal((LogLevel.Error, 604), (Assert.Single(log.Lines).Level, log.Lines[0].Event));
        Assert.Equal(1, checks);
    }

    [Fact]
    public void The_monitor_can_be_disposed_without_being_started()
    {
        var watch = new WarningMonitor(() => Measurements, [], new WarningRegistry(log), log);
        watch.Dispose();
        Assert.Empty(log.Lines);
    }

    private static async Task UntilAsync(Func<bool> condition)
    {
        var deadline = DateTime.UtcNow.AddSeconds(20);
        while (!condition())
        {
            Assert.True(DateTime.UtcNow < deadline, "it comes true");
            await Task.Yield();
        }
    }

    private sealed class AlwaysFiringRule : IWarningRule
    {
        public string Code => "always";

        public Finding? Evaluate(NodeMeasurements measurements) => new("It is so.", "Nothing can be done.");
    }
}
