using System.Globalization;
using Keva.Api;
using Keva.Journal.Directories;
using Keva.Node.Backups.Files;
using Keva.Node.Base;
using Keva.Node.Base.Text;
using Keva.Node.Contracts;
using Keva.Node.Recovery.Offline;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Recovery.Replicas;
using Keva.Raft;
using Keva.Raft.Membership;

namespace Keva.Node.Recovery.Executor;

internal enum RepairMode
{
    /// <summary>An operator's command takes the steps.</summary>
    ByHand,

    /// <summary>The nodes take the steps, because their desired state orders a recovery.</summary>
    Unattended,
}

/// <summary>What a step has made of a directory.</summary>
/// <param name="Cluster">The cluster to which the node now belongs; none if the node starts without data.</param>
/// <param name="FormerData">The backup or the directory in which the step has kept the node's data; null if it has kept none.</param>
internal sealed record DirectoryOutcome(ClusterId Cluster, string? FormerData)
{
    /// <summary>After <see cref="RepairStep.Recover"/>: the node as it was before.</summary>
    public Survivor? Survivor { get; init; }
}

/// <summary>
/// Takes the steps of a repair, for the commands and for the unattended recovery alike. No step deletes data, and each step can be repeated
/// after an interruption. A step that fails throws an <see cref="IOException"/>, or the exception of its port.
/// </summary>
/// <param name="openBackup">Returns a stream that can seek. The executor closes it.</param>
/// <param name="newId">Returns a random number other than zero.</param>
internal sealed class RepairExecutor(RepairMode mode, Func<BackupName, Task<Stream>> openBackup, Func<ulong> newId, TimeProvider clock)
    : IDisposable
{
    // A node builds its backup from many files, and may restore many groups from it.
    private (BackupName Name, Stream File)? opened;

    private ClusterId founded;

    public async Task<DirectoryOutcome> TakeAsync(RepairStep.InDirectory step, IRepairDirectory directory)
    {
        if (mode == RepairMode.ByHand && directory.ReadStep() is not null)
        {
            throw new ClusterRecoveryException(
                $"'{step.Node.Name}' has begun a step of an unattended recovery, and its next start would take that step after this one. "
                + $"Start the node to finish its step, or delete the file {RepairDirectory.StepName} in {step.Node.Path}");
        }

        return await (step switch
        {
            RepairStep.Recover recover => RecoverAsync(recover, directory),
            RepairStep.RestoreMain restore => RestoreMainAsync(restore, directory),
            RepairStep.RestoreAll restore => RestoreAllAsync(restore, directory),
            RepairStep.Adopt adopt => AdoptAsync(adopt, directory),
            RepairStep.SetAside => SetAsideAsync(directory),
        });
    }

    /// <summary>A replaced group serves only a while after its step. Returns the cluster's answer to a rebuild; otherwise null.</summary>
    public async Task<RebuildModel?> TakeAsync(RepairStep.InCluster step, IRepairCluster cluster, CancellationToken cancellation)
    {
        switch (step)
        {
            case RepairStep.RemoveLost removal:
                foreach (var member in removal.Members)
                {
                    await cluster.RemoveAsync(member, cancellation);
                }

                break;
            case RepairStep.Rebuild rebuild:
                return await cluster.RebuildAsync(rebuild.Group, rebuild.MayBeEmpty, cancellation);
            case RepairStep.Restore restore:
                await RestoreGroupAsync(restore, cluster, cancellation);
                break;
        }

        return null;
    }

    public void Dispose()
    {
        opened?.File.Dispose();
        opened = null;
    }

    private static NodeIdentity IdentityOf(IRepairDirectory directory)
    {
        using var held = directory.Open();
        return held.Identity;
    }

    /// <summary>Whether an interrupted step has changed the directory. The backup from before that step must then stay.</summary>
    private static bool HasBegunToReplace(ulong cluster, string lost) => SuccessorId.Follows(new ClusterId(cluster).ToString(), lost);

    private static async Task<DirectoryOutcome> SetAsideAsync(IRepairDirectory directory) =>
        new(ClusterId.None, await directory.ReplaceAsync(restore: null));

    /// <summary>An interrupted step has given the node another id, but the other survivors know only the id from before.</summary>
    private static string LostClusterOf(StoppedNode node, string planned) =>
        node.UnrecordedFormerClusters.FirstOrDefault(former => HasBegunToReplace(node.Survivor.Cluster.Value, former)) ?? planned;

    private async Task<DirectoryOutcome> RecoverAsync(RepairStep.Recover step, IRepairDirectory directory)
    {
        using var node = await StoppedNode.OpenAsync(directory.Open());
        var lost = LostClusterOf(node, step.Lost);

        // Group 0 keeps all its keys, but later steps may replace the node's spaces and parts.
        var hasSpaces = node.Survivor.Spaces.Any(space => space.Replica is { Keys: > 0 });
        var needsBackup = hasSpaces && !HasBegunToReplace(node.Survivor.Cluster.Value, lost);
        var backup = needsBackup ? await BackUpAsync(node, directory) : null;
        founded = NewIdAfterRepairOf(lost);
        await node.RecoverAsync(founded, clock.GetUtcNow());
        return new DirectoryOutcome(founded, backup) { Survivor = node.Survivor };
    }

    private async Task<DirectoryOutcome> RestoreMainAsync(RepairStep.RestoreMain step, IRepairDirectory directory)
    {
        using var reader = new BackupReader(await OpenAsync(step.Backup), step.Backup.Place);
        var description = await reader.BeginAsync(CancellationToken.None);
        var identity = IdentityOf(directory);
        var lost = step.Lost;
        var table = step.Table;
        RaftMember self;
        string? backup = null;
        if (table is null)
        {
            using var node = await StoppedNode.OpenAsync(directory.Open());
            lost = LostClusterOf(node, lost);
            table = node.CopyTable();
            self = node.Self;
            backup = HasBegunToReplace(identity.Cluster, lost) ? null : await BackUpAsync(node, directory);
        }
        else
        {
            self = ClusterRestore.MemberUntilStart(identity.Node, identity.Name);
            if (identity.IsAdmitted && !HasBegunToReplace(identity.Cluster, lost))
            {
                backup = await BackUpAsync(directory);
            }
        }

        using var held = directory.Open();
        founded = NewIdAfterRepairOf(lost);
        await new MainGroupRestore(reader, description, table).RunAsync(held, self, founded, clock.GetUtcNow());
        return new DirectoryOutcome(founded, backup);
    }

    private async Task<DirectoryOutcome> RestoreAllAsync(RepairStep.RestoreAll step, IRepairDirectory directory)
    {
        var file = step.Backup is null ? CreateEmptyBackup(step) : await OpenAsync(step.Backup);
        using var reader = new BackupReader(file, step.Backup?.Place ?? "an empty backup");
        var description = await reader.BeginAsync(CancellationToken.None);
        founded = SuccessorId.Create(step.Lost, SuccessorKind.Restored, newId());
        var self = new RestoredNode(step.Node.Name, new NodeId(newId()), founded, clock.GetUtcNow());
        return new DirectoryOutcome(founded, await directory.ReplaceAsync(new ClusterRestore(reader, description, self)));
    }

    private async Task<DirectoryOutcome> AdoptAsync(RepairStep.Adopt step, IRepairDirectory directory)
    {
        var cluster = step.ClusterId is { } id ? new(ulong.Parse(id, NumberStyles.HexNumber, CultureInfo.InvariantCulture)) : founded;
        Invariant.Check(!cluster.IsNone, "a plan founds a cluster before a survivor joins it");
        var identity = IdentityOf(directory);
        if (identity.Cluster == cluster.Value)
        {
            return new DirectoryOutcome(cluster, FormerData: null);
        }

        // A node that is not admitted has been through an adoption already, so its backup exists and must not be replaced.
        var backup = identity.IsAdmitted ? await BackUpAsync(directory) : null;
        using var held = directory.Open();
        await SurvivorAdoption.RunAsync(held, cluster);
        return new DirectoryOutcome(cluster, backup);
    }

    private async Task RestoreGroupAsync(RepairStep.Restore step, IRepairCluster cluster, CancellationToken cancellation)
    {
        var name = BackupName.Of(step.Backup);
        var file = await OpenAsync(name);

        // The cluster would fill a space that serves and is empty. But its clients may have deleted the keys since the plan was made.
        if (!await cluster.IsDownAsync(step.Group, cancellation))
        {
            throw new ClusterRecoveryException(
                $"'{OneLine.Format(step.Group)}' serves again, or was deleted, so it was not restored. The repair needs a new plan");
        }

        await cluster.RestoreAsync(step.Group, file, name.Place, step.Force, cancellation);
    }

    private ClusterId NewIdAfterRepairOf(string lost) =>
        SuccessorId.Create(lost, mode == RepairMode.ByHand ? SuccessorKind.RepairedByHand : SuccessorKind.Repaired, newId());

    /// <summary>As after any restore, the new cluster's revisions and fences then exceed those that clients still hold.</summary>
    private MemoryStream CreateEmptyBackup(RepairStep.RestoreAll step)
    {
        using var writer = new BackupWriter();
        var file = new MemoryStream();
        var description = new BackupDescription("", step.Lost, step.Node.Name, clock.GetUtcNow().UtcDateTime, 0, NodeVersion.Text);
        file.Write(writer.Begin(description).Span);
        file.Write(writer.End().Span);
        file.Position = 0;
        return file;
    }

    private async Task<Stream> OpenAsync(BackupName name)
    {
        if (opened is not { } backup || backup.Name != name)
        {
            Dispose();
            backup = (name, await openBackup(name));
            opened = backup;
        }

        backup.File.Position = 0;
        return backup.File;
    }

    private async Task<string> BackUpAsync(IRepairDirectory directory)
    {
        using var node = await StoppedNode.OpenAsync(directory.Open());
        return await BackUpAsync(node, directory);
    }

    /// <summary>This backup is the way back from a wrong choice, so it is read back and checked before anything changes.</summary>
    private Task<string> BackUpAsync(StoppedNode node, IRepairDirectory directory)
    {
        var name = $"before-recovery-{node.Survivor.Cluster}.backup";
        return directory.SaveAsync(name, async file =>
        {
            await node.BackUpAsync(file, clock.GetUtcNow(), CancellationToken.None);
            file.Position = 0;
            using var reader = new BackupReader(file, name);
            await reader.BeginAsync(CancellationToken.None);
            while (await reader.ReadAsync(CancellationToken.None) is not null)
            {
                // The reader checks each part, and at the end the hash of all parts.
            }
        });
    }
}
