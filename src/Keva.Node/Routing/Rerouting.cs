using Keva.Node.Contracts;
using Keva.Node.Gateway;

namespace Keva.Node.Routing;

/// <summary>Repeats a request whose keys have changed their Raft group, or are about to.</summary>
/// <param name="timeout">How long a request waits for such keys.</param>
internal sealed class Rerouting(SpaceDirectory directory, TimeSpan timeout, TimeProvider clock)
{
    // A group hears of a new layout without any change in this node's table.
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(5);

    public async Task<T> RetryAsync<T>(Func<Task<T>> attempt, Func<T, KevaFailure?> errorOf)
    {
        long? refusedAt = null;
        while (true)
        {
            var table = directory.Table;
            var outcome = await attempt();
            if (!RetryRules.ByRouter(errorOf(outcome), !ReferenceEquals(table, directory.Table))
                || clock.GetElapsedTime(refusedAt ??= clock.GetTimestamp()) > timeout)
            {
                return outcome;
            }

            await directory.WaitUntilAsync(() => !ReferenceEquals(table, directory.Table), RetryInterval, clock);
        }
    }
}
