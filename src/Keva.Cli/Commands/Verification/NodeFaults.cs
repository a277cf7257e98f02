using Keva.Cli.Hosting;
using Keva.Journal.Directories;

namespace Keva.Cli.Commands.Verification;

/// <summary>
/// Kills and pauses the nodes of a cluster on this machine. The target is usually the leader, but sometimes it is another node, or all
/// nodes at once.
/// </summary>
/// <param name="cluster">The cluster.</param>
/// <param name="tell">Tells the user what happens.</param>
/// <param name="random">Chooses the faults.</param>
internal sealed class NodeFaults(DevCluster cluster, Action<string> tell, Random random)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Injects faults until cancelled. When the task ends, all nodes are running again.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (await PauseAsync(3, 8, stop))
        {
            var victims = await ChooseAsync();
            if (random.Next(3) == 0 && !OperatingSystem.IsWindows())
            {
                await HaltAsync(victims, stop);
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

        var leader = (await nodes[0].AskAsync(CancellationToken.None)).Leader;
        return [(choice < 7 ? nodes.FirstOrDefault(node => node.Name == leader) : null) ?? nodes[random.Next(nodes.Count)]];
    }

    private async Task KillAsync(IReadOnlyList<DevNode> victims, CancellationToken stop)
    {
        tell($"keva kills {NamesOf(victims)} (kill -9)");
        foreach (var node in victims)
        {
            node.Send(ProcessSignal.Kill);
        }

        await PauseAsync(1, 6, stop);
        foreach (var node in victims)
        {
            await node.WaitForEndAsync(CancellationToken.None);
            try
            {
                cluster.StartAgain(node, stop);
            }
            catch (WorkingDirectoryException exception)
            {
                tell($"{node.Name} cannot start again: {exception.Message}");
            }
        }

        tell($"keva starts {NamesOf(victims)} again");
    }

    private async Task HaltAsync(IReadOnlyList<DevNode> victims, CancellationToken stop)
    {
        tell($"keva pauses {NamesOf(victims)} (kill -STOP)");
        foreach (var node in victims)
        {
            node.Send(ProcessSignal.Stop);
        }

        await PauseAsync(2, 10, stop);
        foreach (var node in victims)
        {
            node.Send(ProcessSignal.Continue);
        }

        tell($"keva continues {NamesOf(victims)} (kill -CONT)");
    }

    private async Task WaitUntilReadyAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested
            && (await Task.WhenAll(cluster.Nodes.Select(node => node.AskAsync(CancellationToken.None))))
                .Any(answer => answer.Leader is null))
        {
            await Task.Delay(PollInterval, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Waits for some seconds. Returns false if the run ends meanwhile.</summary>
    private async Task<bool> PauseAsync(int shortest, int longest, CancellationToken stop)
    {
        await Task.Delay(TimeSpan.FromSeconds(shortest + (random.NextDouble() * (longest - shortest))), stop)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !stop.IsCancellationRequested;
    }
}
