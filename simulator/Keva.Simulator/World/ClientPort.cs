using Keva.Node.Hosting;
using Keva.Simulator.Applications.Wire;

namespace Keva.Simulator.World;

/// <summary>The front of a simulated node. Most clients call the services directly, and applications go through HTTP.</summary>
/// <param name="http">Null if the run has no applications.</param>
internal sealed class ClientPort(SimulatedCluster cluster, SimulatedFront? http) : IFront
{
    private readonly TaskCompletionSource drained = new();
    private int inFlight;

    /// <summary>Whether the port takes new requests.</summary>
    public bool IsOpen { get; private set; }

    public SimulatedFront? Http => IsOpen ? http : null;

    public Task StartAsync(CancellationToken cancellation)
    {
        IsOpen = true;
        return Task.CompletedTask;
    }

    public async Task StopAsync(CancellationToken cancellation)
    {
        IsOpen = false;
        http?.Close();
        using var registration = cancellation.Register(() => drained.TrySetResult());
        CompleteIfDrained();
        await drained.Task;
    }

    public ValueTask DisposeAsync()
    {
        IsOpen = false;
        return ValueTask.CompletedTask;
    }

    public void OnRequestBegun() => inFlight++;

    public void OnRequestEnded()
    {
        inFlight--;
        CompleteIfDrained();
    }

    private void CompleteIfDrained()
    {
        if (!IsOpen && inFlight == 0)
        {
            cluster.After(TimeSpan.Zero, () => drained.TrySetResult());
        }
    }
}
