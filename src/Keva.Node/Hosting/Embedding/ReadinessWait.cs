using Keva.Node.Contracts;
using Keva.Node.Gateway;

namespace Keva.Node.Hosting.Embedding;

/// <summary>
/// Repeats an application's call while its node is not ready. Other clients ask another node then, but an application has only this one.
/// </summary>
/// <param name="timeout">No attempt begins after this time. It does not run while a new node listens for a former cluster.</param>
internal sealed class ReadinessWait(ClusterViewHolder views, FoundingStatus founding, TimeSpan timeout, TimeProvider clock)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <param name="cancellation">Ends the wait. The caller then gets the last refusal.</param>
    public async Task<T> CallAsync<T>(Func<Task<T>> call, Func<T, KevaFailure?> errorOf, CancellationToken cancellation = default)
    {
        var began = clock.GetTimestamp();
        while (true)
        {
            var outcome = await call().ConfigureAwait(false);
            if (!IsWorthWaiting(errorOf(outcome)) || cancellation.IsCancellationRequested)
            {
                return outcome;
            }

            if (founding.IsListening)
            {
                began = clock.GetTimestamp();
            }

            if (clock.GetElapsedTime(began) + Pause >= timeout)
            {
                return outcome;
            }

            await Task.Delay(Pause, clock, CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <summary>After these errors, nothing was done. A call at a node that has served before has waited for a leader already.</summary>
    private bool IsWorthWaiting(KevaFailure? failure) => failure?.Error switch
    {
        KevaError.Joining or KevaError.NotReady => true,
        KevaError.NoLeader => !views.WasReady,
        _ => false,
    };
}
