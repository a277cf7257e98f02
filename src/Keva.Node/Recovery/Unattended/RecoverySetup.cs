using Akka.Hosting;
using Keva.Node.Contracts;
using Keva.Node.Recovery.Executor;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Routing;
using Keva.Node.Security;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Recovery.Unattended;

/// <summary>What the <see cref="UnattendedRecovery"/> needs from a running node.</summary>
internal sealed record RecoverySetup(ClusterViewHolder Views, IReadOnlyActorRegistry Actors, TimeProvider Clock, ILogger Logger)
{
    /// <summary>Group 0.</summary>
    public required IKeyStore Main { get; init; }

    public required SpaceDirectory Spaces { get; init; }

    public required ReplicaInventory Replicas { get; init; }

    public required IIdentityStore Identities { get; init; }

    public required ForeignSeeds ForeignSeeds { get; init; }

    public required FirstTokens Tokens { get; init; }

    public required IRepairCluster Cluster { get; init; }

    public required IRepairDirectory Directory { get; init; }

    /// <inheritdoc cref="BackupSurvey.RunAsync"/>
    public required Func<IReadOnlyList<string>, Task<BackupFindings>> SurveyBackups { get; init; }

    /// <summary>Builds the state that <see cref="SurveyBackups"/> offers for the clusters. The result vanishes when it is closed.</summary>
    public required Func<IReadOnlyList<string>, Task<Stream>> BuildBackup { get; init; }

    /// <summary>Returns a random number other than zero.</summary>
    public required Func<ulong> NewId { get; init; }

    /// <summary>Whether the node's host can stop the node, and start it again. A step in the directory needs that.</summary>
    public required bool CanRestart { get; init; }
}
