using System.Globalization;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Queues;

/// <summary>Ctrl-C and systemd signal both <c>keva queue work</c> and its command.</summary>
public sealed class StoppedWorkerTests(QueueNode shared) : IClassFixture<QueueNode>
{
    private const string Obliging = "trap 'exit 0' TERM INT; sleep 100 & echo $$ $!; wait";
    private const string Plain = "echo $$; exec sleep 100";

    private static readonly TimeSpan ShortlyAfter = TimeSpan.FromMilliseconds(10);

    public enum Order
    {
        ProcessGroup,
        WorkerFirst,
        CommandFirst,
    }

    [FactOnLinux]
    public Task No_order_of_the_signals_finishes_a_job_or_counts_an_attempt() => StopInEveryWayAsync(stopsEach: 1);

    [FactOnLinux]
    [Trait(Tier.Name, Tier.Search)]
    public Task Three_hundred_stops_finish_no_job_and_count_no_attempt() => StopInEveryWayAsync(stopsEach: 50);

    private async Task StopInEveryWayAsync(int stopsEach)
    {
        var queue = Guid.NewGuid().ToString("N");
        await shared.Client.SetAsync($"queue/{queue}/jobs/only", "");
        foreach (var order in Enum.GetValues<Order>().SelectMany(order => Enumerable.Repeat(order, stopsEach)))
        {
            await StopAsync(queue, Obliging, order);
            await StopAsync(queue, Plain, order);
        }
    }

    private async Task StopAsync(string queue, string script, Order order)
    {
        string[] work = ["queue", "work", queue, "--address", shared.Node.Url, "--max-attempts", "1", "--", "sh", "-c", script];
        await using var worker = KevaProcess.Start([KevaProcess.ProgramPath, .. work], program: "setsid");
        await Eventually.BecomesTrueAsync(() => worker.Output.EndsWith('\n'), "the job begins");
        int[] command = [.. worker.Output.Split(' ').Select(id => int.Parse(id, CultureInfo.InvariantCulture))];

        // The signals come from a shell, so that a busy test process cannot stretch the time between them.
        var signals = order switch
        {
            Order.ProcessGroup => $"kill -TERM -{worker.Id}",
            Order.WorkerFirst => $"kill {worker.Id} {command[0]}",
            _ => FormattableString.Invariant($"kill {command[0]}; read -t {ShortlyAfter.TotalSeconds} <> <(:); kill {worker.Id}"),
        };
        await KevaProcess.RunAsync(["-c", signals], program: "bash");

        Assert.Equal(0, (await worker.WaitForEndAsync()).ExitCode);
        Assert.DoesNotContain(command, UnixSignals.Runs);
        var left = await shared.Client.ListPageAsync(new() { Prefix = $"queue/{queue}/" });
        Assert.Equal($"queue/{queue}/delayed/0000000000000-0-only", Assert.Single(left.Keys).Key);
    }
}
