using System.Text;
using Akka.Actor;
using Keva.Api;
using Keva.Node.Backups.Files;
using Keva.Node.Contracts;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Membership.Removals;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Recovery.Replicas;

namespace Keva.Node.Recovery.Executor;

/// <summary>The cluster of this running node. A refusal is a <see cref="ClusterRecoveryException"/>.</summary>
/// <param name="removals">The <see cref="RemovalStarterActor"/>.</param>
internal sealed class LocalRepairCluster(SpaceRecovery spaces, ClusterViewHolder views, IActorRef removals, TimeProvider clock)
    : IRepairCluster
{
    private static readonly TimeSpan RemovalTimeout = TimeSpan.FromMinutes(1);

    public Task<bool> IsDownAsync(string group, CancellationToken cancellation) =>
        Task.FromResult(views.Evaluate().Spaces.Any(space => space.Prefix == group && space.HasMajority != true));

    public async Task RemoveAsync(string member, CancellationToken cancellation)
    {
        var request = new RemoveMember(member, OnlyIfFailed: true, Force: true) { AbandonsSpaces = true, IsUnattended = true };
        var ended = await removals.AskWithinAsync<RemovalEnded>(request, RemovalTimeout, clock)
            ?? throw new ClusterRecoveryException($"The removal of {member} has not ended in time.");
        ThrowIfRefused(ended.Failure);
    }

    public async Task<RebuildModel> RebuildAsync(string group, bool mayBeEmpty, CancellationToken cancellation)
    {
        var (lost, refusal) = await spaces.RebuildAsync(Encoding.UTF8.GetBytes(group), isDryRun: false, mayBeEmpty);
        ThrowIfRefused(refusal);
        return lost!.ToModel(isRebuilt: true);
    }

    public async Task RestoreAsync(string group, Stream backup, string name, bool force, CancellationToken cancellation)
    {
        using var reader = new BackupReader(backup, name);
        var description = await reader.BeginAsync(cancellation);
        ThrowIfRefused(await spaces.RestoreAsync(Encoding.UTF8.GetBytes(group), reader, description, force, cancellation));
    }

    private static void ThrowIfRefused(KevaFailure? refusal)
    {
        if (refusal is not null)
        {
            throw new ClusterRecoveryException(refusal.Message);
        }
    }
}
