using Keva.Linearizability;

namespace Keva.Cli.Commands.Verification;

/// <summary>
/// One client in a run of <c>keva verify</c>. It reads, sets and deletes keys that it shares with the other clients, one request after the
/// other.
/// </summary>
/// <param name="number">The number that identifies the client in histories. The first client is 1.</param>
/// <param name="interval">
/// The time between the starts of two successive requests. If an answer takes longer than this, the next request is delayed.
/// </param>
/// <param name="pools">The keys of each Raft group. The client uses the groups in turn.</param>
internal sealed class VerifyClient(
    int number, TimeSpan interval, KeyPool[] pools, NodeBalancer nodes, KeyVerifier verifier, VerifyTally tally, TimeProvider clock)
{
    private readonly Random random = new(number);
    private int turn;

    /// <summary>
    /// Sends requests until cancelled, but at least one, so that a run has something to check. Cancellation does not interrupt a request
    /// that is in flight.
    /// </summary>
    /// <param name="nextValue">Returns a number that no client has written yet.</param>
    /// <param name="stop">Ends the client.</param>
    public async Task RunAsync(Func<long> nextValue, CancellationToken stop)
    {
        // Clients that begin together should not all send their requests at the same moments.
        var pause = random.NextDouble() * interval;
        do
        {
            await Task.Delay(pause, clock, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var began = clock.GetTimestamp();
            if (!verifier.IsFull)
            {
                await AskAsync(nextValue);
            }

            pause = interval - clock.GetElapsedTime(began);
            pause = pause > TimeSpan.Zero ? pause : TimeSpan.Zero;
        }
        while (!stop.IsCancellationRequested);
    }

    private async Task AskAsync(Func<long> nextValue)
    {
        var kind = random.Next(20) switch
        {
            < 10 => OperationKind.Read,
            < 18 => OperationKind.Set,
            _ => OperationKind.Delete,
        };
        var isWrite = kind != OperationKind.Read;
        turn = (turn + 1) % pools.Length;
        var keys = pools[(number + turn) % pools.Length];
        if (nodes.TryTake(random, keys.Group, isWrite) is not { } node)
        {
            return;
        }

        var key = keys.Take(random);
        var asked = new Operation
        {
            Client = number,
            Key = key.Key,
            Kind = kind,
            Value = kind == OperationKind.Set ? nextValue() : null,
            Note = node.Name,
            Invoked = clock.GetTimestamp(),
        };
        var (operation, failure) = await node.AskAsync(asked);
        nodes.Return(node, keys.Group, asked.Invoked, isWrite, failure);
        tally.Count(keys.Group, operation);

        // An unanswered read says nothing about the key.
        if (keys.Return(key, operation.IsOutcomeKnown || isWrite ? operation : null))
        {
            verifier.Add(key);
        }
    }
}
