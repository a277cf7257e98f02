using System.Text;
using Keva.Node.Contracts;
using Keva.Node.Services;
using Keva.Simulator.Ranges;
using Keva.Simulator.World;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Orders;

/// <summary>
/// Checks the orders that depend on no clock and on no delay: that of <c>Keva-After</c>, and that of an application with an embedded node.
/// The client is next to every node, so its requests overtake the nodes' messages.
/// </summary>
internal sealed class OrderedClient(SimulatedCluster cluster, ServiceCaller caller, SeededRandom random)
{
    // No counter gets this far in a run.
    private const long ForeignRevision = 1L << 55;
    private const int WritesInARow = 6;

    private long seen;

    public async Task RunAsync()
    {
        while (!caller.IsOver)
        {
            for (var i = 0; i < WritesInARow; i++)
            {
                await caller.CallAsync(WriteAfterAsync, noAnswer: false);
            }

            await caller.CallAsync<bool>(random.Chance(0.1) ? NameForeignRevisionAsync : WriteEmbeddedAsync, noAnswer: false);
            await caller.PauseAsync(TimeSpan.FromMilliseconds(300));
        }
    }

    private async Task<bool> WriteAfterAsync(NodeServices services)
    {
        var order = services.Order!;
        var after = order.IsAvailable ? seen : 0;
        return (order.TryFollow(after) || await order.FollowAsync(after) is null)
            && await WriteAsync(services, after, "one order: a write follows its Keva-After") > 0;
    }

    private async Task<bool> WriteEmbeddedAsync(NodeServices services)
    {
        var last = 0L;
        for (var i = 0; i < WritesInARow && services.Order!.IsAvailable && !caller.IsOver; i++)
        {
            last = await WriteAsync(services, last, "one order: the writes through one node are in order");
        }

        return last > 0;
    }

    private async Task<bool> NameForeignRevisionAsync(NodeServices services)
    {
        var isRefused = await services.Order!.FollowAsync(ForeignRevision) is not null;
        Require(
            isRefused && cluster.Running.All(process => process.Spaces.Revisions.Now < ForeignRevision),
            "one order: no client pushes a counter",
            $"a node has accepted revision {ForeignRevision}");
        return isRefused;
    }

    /// <summary>Returns the write's revision; 0 if the write has failed.</summary>
    private async Task<long> WriteAsync(NodeServices services, long after, string rule)
    {
        var key = random.Chance(0.3) ? "main" : random.Pick(PairClients.Keys);
        if (await services.Keys.SetAsync(Encoding.UTF8.GetBytes(key), new byte[20]) is not { Error: null, Revision: var revision })
        {
            return 0;
        }

        Require(revision > after, rule, $"{key} got revision {revision}, but was written after {after}");
        seen = Math.Max(seen, revision);
        return revision;
    }
}
