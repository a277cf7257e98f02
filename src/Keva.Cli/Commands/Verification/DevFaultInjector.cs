using Keva.Cli.Hosting;
using Keva.Journal.Directories;

namespace Keva.Cli.Commands.Verification;

/// <summary>
/// Kills and pauses the nodes of a cluster on this machine. The target is usually the leader, but sometimes it is another node, or all
/// nodes at once.
/// </summary>
/// <param name="cluster">The cluster.</param>
/// <param name="report">Tells the user what happens.</param>
/// <param name="random">Chooses the faults.</param>
internal sealed class DevFaultInjector(DevCluster cluster, Action<string> report, Random random)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Injects faults until cancelled. When the task ends, all nodes are running again.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (await DelayAsync(3, 8, stop))
        {
            var victims = await ChooseAsync();
            if (random.Next(3) == 0 && !OperatingSystem.IsWindows())
            {
                await SuspendAsync(victims, stop);
            }
            else
            {
                await KillAsync(victims, stop);
            }

            await WaitUntilReadyAsync(stop);
        }
    }

    private static string NamesOf(IEnumerable<DevNode> some) => string.Join(", ", some.Select(node => node.Name));

    private async Task<IReadOnlyList<DevNode>> ChooseAsync()
    {
        var nodes = cluster.Nodes;
        var choice = random.Next(10);
        if (choice == 0)
        {
            return nodes;
        }

        var leader = (await nodes[0].CheckReadyAsync(CancellationToken.None)).Leader;
        return [(choice < 7 ? nodes.FirstOrDefault(node => node.Name == leader) : null) ?? nodes[random.Next(nodes.Count)]];
    }

    private async Task KillAsync(IReadOnlyList<DevNode> victims, CancellationToken stop)
    {
        report($"keva kills {NamesOf(victims)} (kill -9)");
        foreach (var node in victims)
        {
            node.Send(ProcessSignal.Kill);
        }

        await DelayAsync(1, 6, stop);
        foreach (var node in victims)
        {
            await node.WaitForExitAsync(CancellationToken.None);
            try
            {
                cluster.Restart(node, stop);
            }
            catch (WorkingDirectoryException exception)
            {
                report($"{node.Name} cannot start again: {exception.Message}");
            }
        }

        report($"keva starts {NamesOf(victims)} again");
    }

    private async Task SuspendAsync(IReadOnlyList<DevNode> victims, CancellationToken stop)
    {
        report($"keva pauses {NamesOf(victims)} (kill -STOP)");
        foreach (var node in victims)
        {
            node.Send(ProcessSignal.Stop);
        }

        await DelayAsync(2, 10, stop);
        foreach (var node in victims)
        {
            node.Send(ProcessSignal.Continue);
        }

        report($"keva continues {NamesOf(victims)} (kill -CONT)");
    }

    private async Task WaitUntilReadyAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested
            && (await Task.WhenAll(cluster.Nodes.Select(node => node.CheckReadyAsync(CancellationToken.None))))
                .Any(answer => answer.Leader is null))
        {
            await Task.Delay(PollInterval, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Waits for some seconds. Returns false if the run ends meanwhile.</summary>
    private async Task<bool> DelayAsync(int minSeconds, int maxSeconds, CancellationToken stop)
    {
        await Task.Delay(TimeSpan.FromSeconds(minSeconds + (random.NextDouble() * (maxSeconds - minSeconds))), stop)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !stop.IsCancellationRequested;
    }
}
