using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Released;

/// <summary>Old data must open with a bare majority, because a dead member cannot be removed before the cluster serves.</summary>
internal static class OneNodeMissing
{
    /// <summary>Starts all nodes but one, runs the check, and then starts that node, too.</summary>
    public static async Task StartAsync(ClusterUnderTest cluster, NodeUnderTest missing, Func<Task> check)
    {
        Array.ForEach(cluster.AllBut(missing), node => node.Start());
        await cluster.WaitUntilReadyAsync();
        await check();
        missing.Start();
        await missing.WaitUntilReadyAsync();
    }

    /// <summary>Reads a key, and repeats the read while the key's Raft group still waits for its leader.</summary>
    public static Task<Answer> ReadAsync(NodeUnderTest node, string key) => Eventually.ResultOfAsync(
        async () => await node.Client.GetAsync(key) is { IsSuccess: true } answer ? answer : null, $"{node.Name} serves '{key}'");
}
