using System.Text.Json;

namespace Keva.Cluster.Tests.Harness;

/// <summary>Steps that tests with spaces share.</summary>
internal static class SpaceSteps
{
    /// <summary>Moving twenty spaces takes long on a busy machine.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(3);

    /// <summary>Runs a command that must succeed, and returns what it has printed.</summary>
    public static async Task<string> DoAsync(this NodeUnderTest node, params string[] command)
    {
        var result = await node.OperateAsync(command);
        Assert.True(result.ExitCode == 0, $"{string.Join(' ', command)} through {node.Name}: {result.Output} {result.Errors}");
        return result.Output;
    }

    public static async Task<JsonElement[]> SpacesAsync(this NodeUnderTest node) =>
        [.. (await node.Client.SendAsync(HttpMethod.Get, "/v1/spaces")).Json.GetProperty("spaces").EnumerateArray()];

    public static async Task<NodeUnderTest[]> ReplicasOfAsync(this ClusterUnderTest cluster, string prefix) =>
    [
        .. ReportedAdvice.TextsOf(
            (await cluster.Running.First().SpacesAsync()).Single(space => space.GetProperty("prefix").ValueEquals(prefix)), "members")
            .Select(name => cluster[name]),
    ];

    /// <summary>Waits until all spaces have all their replicas, and no replica moves.</summary>
    public static Task WaitForWholeSpacesAsync(this NodeUnderTest node) => Eventually.BecomesTrueAsync(
        async () => (await node.HealthAsync()).TryGetProperty("spaces", out var spaces)
            && spaces.GetProperty("whole").GetInt32() == spaces.GetProperty("count").GetInt32()
            && (await node.SpacesAsync()).All(space => !space.TryGetProperty("moving_to", out _)),
        $"{node.Name} finds all spaces whole",
        MaxWait,
        Eventually.ProgramPollInterval);

    /// <summary>
    /// Waits until the node serves all its spaces and parts from its own replicas. A new replica forwards requests until it has caught up.
    /// So only after this wait does a read through the node prove that the key is on the node's disk.
    /// </summary>
    public static Task WaitUntilOwnReplicasServeAsync(this NodeUnderTest node) => Eventually.BecomesTrueAsync(
        async () =>
        {
            // A linearizable read brings the node's table of spaces up to date.
            var isUpToDate = (await node.Client.GetAsync("any")).IsSuccess;
            var own = (await node.SpacesAsync()).Count(space => ReportedAdvice.TextsOf(space, "members").Contains(node.Name));
            var metrics = (await node.Client.SendAsync(HttpMethod.Get, "/metrics")).Text.Split('\n');
            return isUpToDate && metrics.Count(line => line.StartsWith("keva_space_is_leader{", StringComparison.Ordinal)) == own;
        },
        $"{node.Name} serves from its own replicas");

    /// <summary>Waits until each space has taken a write. An election in a space may fail a write, but a lost majority fails all.</summary>
    public static Task WriteToAllAsync(this NodeUnderTest node, IEnumerable<string> prefixes) => Task.WhenAll(prefixes.Select(prefix =>
        Eventually.BecomesTrueAsync(
            async () => (await node.Client.SetAsync($"{prefix}probe", "x")).IsSuccess, $"{prefix} takes a write through {node.Name}")));

    /// <summary>Begins to spread all keys.</summary>
    public static async Task SpreadAsync(this NodeUnderTest node, int parts)
    {
        // An older release says "ready" before the other nodes know it.
        if (node.Program is not null)
        {
            await node.WaitUntilMembersServeAsync();
        }

        var body = JsonSerializer.SerializeToUtf8Bytes(new { parts, force = true });
        var begun = await node.Client.SendAsync(HttpMethod.Put, "/v1/spread", body);
        Assert.True(begun.IsSuccess, begun.ToString());
    }

    public static async Task<bool> IsMovingAsync(this NodeUnderTest node) =>
        (await node.Client.SendAsync(HttpMethod.Get, "/v1/spread")).Json.TryGetProperty("move", out _);

    public static Task WaitForEndOfMoveAsync(this NodeUnderTest node) =>
        Eventually.BecomesTrueAsync(async () => !await node.IsMovingAsync(), "the keys have moved", MaxWait);

    /// <summary>Kills the nodes, and waits until the witness knows it.</summary>
    public static async Task KillAndDetectAsync(this NodeUnderTest witness, params NodeUnderTest[] nodes)
    {
        await Task.WhenAll(nodes.Select(node => node.KillAsync()));
        await Task.WhenAll(nodes.Select(node => witness.WaitForStatusAsync(node.Name, "failed")));
        await witness.WriteToAllAsync(["outside-"]);
    }
}
