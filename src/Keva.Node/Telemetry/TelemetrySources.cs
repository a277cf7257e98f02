using Akka.Actor;
using Keva.Api;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Memory;
using Keva.Node.Memory.Usage;
using Keva.Node.Security;
using Keva.Node.Telemetry.Instruments;
using Keva.Node.Telemetry.Logging;
using Keva.Node.Telemetry.Warnings;
using Keva.Node.Transport;
using Keva.Store.Layouts;

namespace Keva.Node.Telemetry;

/// <summary>The parts of a running node that its metrics and warnings read. Any thread may call the functions, and none waits.</summary>
internal sealed record TelemetrySources
{
    public required ClusterViewHolder Views { get; init; }

    /// <summary>Counts the messages between nodes.</summary>
    public required PeerTraffic Traffic { get; init; }

    /// <summary>The parent of the node's actors.</summary>
    public required IActorRef Root { get; init; }

    public required NodeMemory Memory { get; init; }

    public required WatchBacklog Backlog { get; init; }

    public required Callers Callers { get; init; }

    public required LogQueue Log { get; init; }

    /// <summary>The size of the longest key together with the longest value.</summary>
    public required long LargestWrite { get; init; }

    /// <inheritdoc cref="InboundPeers.Rejected"/>
    public required Func<long> RejectedPeers { get; init; }

    public required Func<long> DeadLetters { get; init; }

    public required Func<SecurityMeasurements?> Security { get; init; }

    /// <summary>Describes the requests without a token.</summary>
    public required Func<AnonymousMeasurements?> Anonymous { get; init; }

    /// <summary>Returns all tokens of the cluster.</summary>
    public required Func<IEnumerable<AccessToken>> Tokens { get; init; }

    /// <inheritdoc cref="NodeMeasurements.PollLargestFolder"/>
    public required Func<FolderModel?> PollLargestFolder { get; init; }

    /// <summary>Describes the spaces of which the node has a replica.</summary>
    public required Func<IReadOnlyList<SpaceMeasurements>> Replicas { get; init; }

    public required Func<Layout?> Layout { get; init; }

    /// <summary>Returns null if the node saves no backups.</summary>
    public required Func<BackupStatusModel?> Backup { get; init; }

    public required Func<QueueMeasurements> Queues { get; init; }

    /// <summary>Returns why the desired state is not reached; null if it is.</summary>
    public required Func<Finding?> DesiredState { get; init; }

    /// <summary>Returns the id of another cluster that has backups with keys on this founder; null if there is none.</summary>
    public required Func<string?> FormerCluster { get; init; }

    /// <summary>Returns why a supervisor must wait to stop this node; null if none waits.</summary>
    public required Func<string?> StopWaitReason { get; init; }
}
