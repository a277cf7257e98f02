using Keva.Testing;

namespace Keva.Tests.Queues;

/// <summary>A node that the tests of a class share. Each test has its own queue.</summary>
public sealed class InProcessNode : IAsyncLifetime
{
    internal KevaTestNode Node { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Node = await KevaTestNode.StartAsync();

    public async ValueTask DisposeAsync() => await Node.DisposeAsync();

    internal static async Task UntilAsync(Func<Task<bool>> condition)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (!await condition())
        {
            await Task.Delay(10, deadline.Token);
        }
    }
}
