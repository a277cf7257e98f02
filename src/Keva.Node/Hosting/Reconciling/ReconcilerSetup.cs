using Akka.Hosting;
using Keva.Node.Contracts;
using Keva.Node.Membership;
using Keva.Node.Recovery.Executor;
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

    /// <inheritdoc cref="RecoverySetup.BuildBackup"/>
    public required Func<IReadOnlyList<string>, Task<Stream>> BuildBackup { get; init; }

    public required IRepairDirectory Directory { get; init; }

    /// <inheritdoc cref="RecoverySetup.NewId"/>
    public required Func<ulong> NewId { get; init; }

    /// <inheritdoc cref="NodePorts.Restart"/>
    public required Action? Restart { get; init; }
}
