using System.Globalization;
using Keva.Node.Copies;
using Keva.Node.Hosting;
using Keva.Node.Offline;
using Keva.Node.Placement.Backups;
using Keva.Node.Recovery.Repairs.Offline;
using Keva.Node.Remoting;
using Keva.Raft;

namespace Keva.Node.Recovery.Unattended;

/// <summary>The working directory of a node that has stopped for a <see cref="RecoveryStep"/>.</summary>
internal interface IRecoveryDirectory
{
    IStoppedDirectory Open();

    /// <summary>Creates a file that vanishes when it is closed.</summary>
    Stream CreateScratchFile();

    /// <summary>Writes a backup of the node into its directory.</summary>
    Task KeepBackupAsync(StoppedNode node);

    /// <summary>Moves the directory aside. A restore, if there is one, takes its place, and is complete before anything moves.</summary>
    Task ReplaceAsync(ClusterRestore? restore);
}

/// <summary>Takes a <see cref="RecoveryStep"/>. No step deletes data.</summary>
/// <param name="name">The node's name.</param>
/// <param name="commandVersion">The command version of a restored cluster.</param>
internal sealed class RecoveryRun(
    IRecoveryDirectory directory, BackupSurvey backups, string name, int commandVersion, Func<ulong> newId, TimeProvider clock)
{
    /// <summary>Returns the description of the backup, if the step has restored one.</summary>
    /// <exception cref="IOException">The step has failed, and can be repeated.</exception>
    public async Task<BackupDescription?> TakeAsync(RecoveryStep step)
    {
        switch (step.Action)
        {
            case RecoveryAction.Repair:
                await RepairAsync(step.Cluster);
                return null;
            case RecoveryAction.Join:
                await JoinAsync(new ClusterId(ulong.Parse(step.Cluster, NumberStyles.HexNumber, CultureInfo.InvariantCulture)));
                return null;
            case RecoveryAction.SetAside:
                await directory.ReplaceAsync(restore: null);
                return null;
            default:
                return await RestoreAsync(step.Cluster, isEmpty: step.Action == RecoveryAction.StartEmpty);
        }
    }

    private async Task RepairAsync(string lost)
    {
        using var node = await StoppedNode.OpenAsync(directory.Open());
        await node.RecoverAsync(SuccessorId.Create(lost, isRepaired: true, newId()), clock.GetUtcNow());
    }

    private async Task JoinAsync(ClusterId cluster)
    {
        // An interrupted adoption has ended the admission, and its backup must not be replaced.
        if (IsAdmitted())
        {
            using var node = await StoppedNode.OpenAsync(directory.Open());
            await directory.KeepBackupAsync(node);
        }

        using var held = directory.Open();
        if (held.Identity.Cluster != cluster.Value)
        {
            await SurvivorAdoption.RunAsync(held, cluster);
        }
    }

    private bool IsAdmitted()
    {
        using var held = directory.Open();
        return held.Identity.IsAdmitted;
    }

    private async Task<BackupDescription?> RestoreAsync(string lost, bool isEmpty)
    {
        await using var file = directory.CreateScratchFile();
        if (isEmpty)
        {
            // As after any restore, the revisions and fences then exceed those that clients still hold.
            using var writer = new BackupWriter();
            await file.WriteAsync(writer.Begin(new BackupDescription("", lost, name, clock.GetUtcNow().UtcDateTime, 0, NodeVersion.Text)));
            await file.WriteAsync(writer.End());
        }
        else if (await backups.BuildAsync(lost, file, CancellationToken.None) is null)
        {
            throw new BackupException($"the backups of the cluster {lost} are gone");
        }

        file.Position = 0;
        using var reader = new BackupReader(file, "the newest state");
        var description = await reader.BeginAsync(CancellationToken.None);
        var self = new RestoredNode(name, new NodeId(newId()), SuccessorId.Create(lost, isRepaired: false, newId()), clock.GetUtcNow());
        await directory.ReplaceAsync(new ClusterRestore(reader, description, self, commandVersion));
        return isEmpty ? null : description;
    }
}
