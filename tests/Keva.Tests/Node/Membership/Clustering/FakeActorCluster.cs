using Keva.Node.Contracts;
using Keva.Raft;
using Keva.Raft.Membership;

namespace Keva.Tests.Node.Membership.Clustering;

/// <summary>Records a node's calls to the Akka cluster.</summary>
internal sealed class FakeActorCluster(NodeRun self) : IActorCluster
{
    public NodeRun Self => self;

    public bool HasApplication => true;

    /// <summary>The calls since a test last cleared this list.</summary>
    public List<string> Calls { get; } = [];

    /// <summary>The members at which the node repeats its request to join.</summary>
    public string[] RepeatedCalls { get; private set; } = [];

    public void Watch(Action<IReadOnlyList<ActorClusterMember>> changed)
    {
        // The tests report the members to the node directly.
    }

    public void JoinItself() => Calls.Add("join itself");

    public void Join(IReadOnlyList<(string Name, NodeId Node)> nodes) =>
        Calls.Add("join " + string.Join(", ", nodes.Select(node => node.Name)));

    public void RepeatJoin(IReadOnlyList<(string Name, NodeId Node)> members) => RepeatedCalls = [.. members.Select(member => member.Name)];

    public void Down(NodeRun run) => Calls.Add($"down {run.Node.Value}");
}
