using Keva.Api;
using Keva.Node.Contracts;
using Keva.Node.Recovery.Offline;
using Keva.Node.Recovery.Replicas;

namespace Keva.Node.Recovery.Repairs;

/// <summary>A node that is left after a loss: it runs, or the operator has named its directory.</summary>
/// <param name="Directory">Null if the node runs.</param>
internal sealed record SurvivingNode(ReplicasModel Replicas, string? Directory)
{
    public string Name => Replicas.Node;

    public string Id => Replicas.NodeId;

    public string? ClusterId => Replicas.ClusterId;

    public bool IsRunning => Directory is null;

    /// <summary>Only for a node that does not run.</summary>
    public NodeDirectory Stopped => new(Name, Directory!);

    public bool IsInQuarantine => Replicas.Quarantine is not null;

    /// <summary>The node's replica of group 0; null if the node has yet to join its cluster.</summary>
    public ReplicaModel? Main => Replicas.Groups is [var main, ..] ? main.Replica : null;

    /// <summary>The node's addresses; null if its own configuration lacks them.</summary>
    public KnownMemberModel? Self => Replicas.Members.FirstOrDefault(member => member.Id == Id);

    /// <summary>The ids of this node and of the members that it knows.</summary>
    public IEnumerable<string> KnownIds => Replicas.Members.Select(member => member.Id).Append(Id);

    /// <summary>Whether this node's cluster was recovered from the given cluster.</summary>
    public bool IsRecoveredFrom(string? clusterId) => Replicas.FormerClusterIds?.Contains(clusterId, StringComparer.Ordinal) == true;

    /// <param name="directory">The directory. This method disposes of it.</param>
    /// <exception cref="IOException">The directory cannot be used. The message says why.</exception>
    public static async Task<SurvivingNode> ReadAsync(IStoppedDirectory directory)
    {
        var identity = directory.Identity;
        var path = directory.Path;
        try
        {
            using var node = await StoppedNode.OpenAsync(directory);
            return node.Survivor.Configuration.Members.IsEmpty ? Emptied() : new SurvivingNode(node.DescribeReplicas(), path);
        }
        catch (ClusterRecoveryException) when (identity is { IsFormed: true, IsAdmitted: false })
        {
            return Emptied();
        }

        // An adoption has emptied group 0, and may have broken off then. The replicas of spaces are found once the node has joined.
        SurvivingNode Emptied()
        {
            var cluster = new ClusterId(identity.Cluster).ToString();
            return new SurvivingNode(new ReplicasModel(identity.Name, identity.Node.ToString(), cluster, [], []), path);
        }
    }
}
