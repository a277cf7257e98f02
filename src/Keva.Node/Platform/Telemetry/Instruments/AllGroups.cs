using Keva.Node.Base.Statistics;
using Keva.Node.Consensus;
using Keva.Node.Gateway;
using Keva.Node.Hosting;
using Keva.Node.State;

namespace Keva.Node.Platform.Telemetry.Instruments;

/// <summary>Adds up a number over group 0 and the node's replicas of spaces and parts.</summary>
internal sealed class AllGroups(NodeStatistics main, ClusterViewHolder views, Func<IReadOnlyList<SpaceSigns>> spaces)
{
    public long OfStores(Func<StoreStatistics, long> number) => number(main.Store) + spaces().Sum(space => number(space.Statistics));

    public long OfGateways(Func<GatewayStatistics, long> number) => number(main.Gateway) + spaces().Sum(space => number(space.Requests));

    public long OfLogs(Func<ConsensusStatistics, long> number) =>
        spaces().Select(space => space.Consensus).Append(views.Statistics).OfType<ConsensusStatistics>().Sum(number);
}
