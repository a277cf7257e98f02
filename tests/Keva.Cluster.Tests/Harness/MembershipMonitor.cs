namespace Keva.Cluster.Tests.Harness;

/// <summary>
/// Polls each node's view of the cluster until disposed, to catch views that are wrong only briefly. Skips nodes that do not answer.
/// </summary>
internal sealed class MembershipMonitor : IAsyncDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    private readonly CancellationTokenSource stop = new();
    private readonly Task polling;
    private volatile string? violation;
    private volatile int views;

    /// <param name="nodes">The nodes to poll.</param>
    /// <param name="validate">Describes the error in a node's view; returns null if the view is correct.</param>
    public MembershipMonitor(IReadOnlyList<NodeUnderTest> nodes, Func<NodeUnderTest, ClusterResponse, string?> validate)
    {
        polling = Task.WhenAll(nodes.Select(node => Task.Run(() => PollAsync(node, validate))));
    }

    /// <summary>No node ever shows two members of one name.</summary>
    public static MembershipMonitor ForDuplicates(IReadOnlyList<NodeUnderTest> nodes) =>
        new(nodes, (_, view) =>
            view.Names.Distinct(StringComparer.Ordinal).Count() == view.Members.Count ? null : "two members of one name");

    /// <summary>Stops polling and asserts that every observed view was correct.</summary>
    public async Task AssertNoViolationAsync()
    {
        await stop.CancelAsync();
        await polling;
        Assert.True(views > 0, "no node answered");
        Assert.True(violation is null, violation);
    }

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await polling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.Dispose();
    }

    private async Task PollAsync(NodeUnderTest node, Func<NodeUnderTest, ClusterResponse, string?> validate)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                var view = await node.Client.ClusterAsync();
                Interlocked.Increment(ref views);
                if (validate(node, view) is { } wrong)
                {
                    violation ??= $"{node.Name} shows {wrong}: {Membership.Describe(view)}";
                }
            }
            catch (Exception exception) when (exception is HttpRequestException or TaskCanceledException or IOException)
            {
                // The node is not there just now.
            }

            await Task.Delay(PollInterval);
        }
    }
}
