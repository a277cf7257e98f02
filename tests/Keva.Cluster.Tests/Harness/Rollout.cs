namespace Keva.Cluster.Tests.Harness;

/// <summary>Replaces the nodes of a cluster under new names and addresses, as a Kubernetes Deployment does.</summary>
internal sealed class Rollout(ClusterUnderTest cluster)
{
    private readonly List<NodeUnderTest> current = [.. cluster.Nodes];
    private readonly Queue<NodeUnderTest> outdated = new();
    private int rounds;

    /// <summary>The nodes that have no successor yet.</summary>
    public IReadOnlyList<NodeUnderTest> Current => current;

    /// <summary>Each old node gets SIGTERM the moment its successor is ready. The next replacement does not wait for its end.</summary>
    public async Task ReplaceAsync(int count)
    {
        List<NodeUnderTest> stopped = [];
        for (var step = 0; step < count; step++)
        {
            var old = await StartSuccessorAsync();
            old.Process.Send(UnixSignal.Terminate);
            stopped.Add(old);
        }

        foreach (var node in stopped)
        {
            var ended = await node.Process.WaitForEndAsync();
            Assert.True(ended.ExitCode == 0, $"{node.Name} has exited with {ended.ExitCode}");
        }
    }

    /// <summary>Starts a new node, and returns as soon as it is ready.</summary>
    /// <returns>The old node that the caller must end.</returns>
    public async Task<NodeUnderTest> StartSuccessorAsync()
    {
        // Each round replaces all nodes. Every second round begins with the newest node.
        if (outdated.Count == 0)
        {
            var order = rounds % 2 == 0 ? current : Enumerable.Reverse(current);
            order.ToList().ForEach(outdated.Enqueue);
            rounds++;
        }

        var old = outdated.Dequeue();
        var successor = cluster.Add($"host{cluster.Nodes.Length + 1}", [.. current]);
        successor.Program = old.Program;
        successor.Start();
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                Assert.True(successor.IsRunning, $"{successor.Name} has ended");
                return await successor.Client.IsReadyAsync();
            },
            $"{successor.Name} is ready",
            3 * Eventually.Deadline);
        current.Remove(old);
        current.Add(successor);
        return old;
    }

    /// <summary>Waits until each current node reports that any current node may stop.</summary>
    public async Task WaitUntilAnyNodeMayStopAsync()
    {
        ReportedAdvice? latest = null;
        try
        {
            foreach (var witness in current)
            {
                await Eventually.BecomesTrueAsync(
                    async () =>
                    {
                        latest = ReportedAdvice.Of(await witness.HealthAsync());
                        return latest.Survives >= 1 && current.TrueForAll(node => latest.MayStop.Contains(node.Name));
                    },
                    $"{witness.Name} says that any node may stop");
            }
        }
        catch (TimeoutException exception)
        {
            throw new TimeoutException($"{exception.Message}; last seen: {latest}", exception);
        }
    }
}
