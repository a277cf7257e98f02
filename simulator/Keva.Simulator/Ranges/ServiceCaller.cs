using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Services;
using Keva.Node.Services.Sessions;
using Keva.Simulator.World;
using Keva.Store.Ranges;

namespace Keva.Simulator.Ranges;

/// <summary>Calls the services of a random node, as etcd's port does for a client.</summary>
internal sealed class ServiceCaller(SimulatedCluster cluster, SeededRandom random)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);
    private static readonly KevaFailure NoAnswer = new(KevaError.OutcomeUnknown, "no answer");

    /// <summary>Whether the clients should begin no further work.</summary>
    public bool IsOver { get; set; }

    /// <summary>Returns <paramref name="noAnswer"/> if the node is down, or does not answer in time.</summary>
    public Task<T> CallAsync<T>(Func<NodeServices, Task<T>> call, T noAnswer)
    {
        var answer = new TaskCompletionSource<T>();
        var isSent = random.Pick(cluster.Machines).Process is { Host.IsPaused: false } process
            && process.TryUse(call, outcome => cluster.After(TimeSpan.Zero, () => answer.TrySetResult(outcome)));
        cluster.After(isSent ? Timeout : TimeSpan.FromMilliseconds(10), () => answer.TrySetResult(noAnswer));
        return answer.Task;
    }

    public Task<RangeOutcome> RunAsync(RangeTransaction transaction) =>
        CallAsync(services => services.Ranges.RunAsync(transaction), new RangeOutcome(NoAnswer));

    public Task<LeaseOutcome> UseLeasesAsync(Func<LeaseService, Task<LeaseOutcome>> call) =>
        CallAsync(services => call(services.Leases), new LeaseOutcome(NoAnswer));

    public Task PauseAsync(TimeSpan longest) => WaitAsync(random.Between(TimeSpan.Zero, longest));

    /// <summary>Waits as long as a message takes between a client and a node.</summary>
    public Task TravelAsync() => WaitAsync(cluster.Network.DrawDelay());

    private Task WaitAsync(TimeSpan time)
    {
        var over = new TaskCompletionSource();
        cluster.After(time, over.SetResult);
        return over.Task;
    }
}
