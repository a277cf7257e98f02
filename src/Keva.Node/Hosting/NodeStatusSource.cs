using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Health.Fitness;
using Keva.Node.Placement.Replicas;
using Keva.Node.Routing;
using Keva.Node.Transport;
using Keva.Raft;

namespace Keva.Node.Hosting;

/// <summary>Completes the views of group 0 with what the node knows about its spaces, its links and its own actors.</summary>
internal sealed class NodeStatusSource(SpaceDirectory spaces, SpaceHealthMonitor health, NodeFitness fitness, IPeerLinks links)
    : IStatusSource
{
    public bool IsStuck => fitness.IsStuck;

    public ClusterStatus Evaluate(ClusterView view)
    {
        NodeId[] leaving = [.. spaces.Table.Leaving.Select(id => new NodeId(id))];
        return new ClusterStatus(view, health.EvaluateAll(view), leaving, links.HasUnusableCertificate, links.Detours);
    }
}
