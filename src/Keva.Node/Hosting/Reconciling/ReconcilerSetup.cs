using Akka.Hosting;
using Keva.Node.Contracts;
using Keva.Node.Membership;
using Keva.Node.Recovery.Unattended;
using Keva.Node.Security;
using Keva.Node.Services.Operations;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Hosting.Reconciling;

/// <summary>What the <see cref="Reconciler"/> needs from a running node.</summary>
internal sealed record ReconcilerSetup(
    OperatorServices Operations,
    IReadOnlyActorRegistry Actors,
    IIdentityStore Identities,
    ForeignSeeds ForeignSeeds,
    TimeProvider Clock,
    ILogger Logger)
{
    public required MembershipSettings Membership { get; init; }

    public required SecuritySettings Security { get; init; }

    /// <summary>Reads the file with the desired state.</summary>
    public required Func<byte[]> ReadDesiredState { get; init; }

    /// <inheritdoc cref="BackupSurvey.RunAsync"/>
    public required Func<IReadOnlyList<string>, Task<BackupFindings>> SurveyBackups { get; init; }

    /// <summary>Builds the newest state of a cluster in the node's backups. The result vanishes when it is closed.</summary>
    public required Func<string, Task<Stream>> BuildBackup { get; init; }

    /// <summary>Stops the node, takes the step, and starts the node again. Null if the node's host cannot do that.</summary>
    public required Action<RecoveryStep>? Restart { get; init; }
}
