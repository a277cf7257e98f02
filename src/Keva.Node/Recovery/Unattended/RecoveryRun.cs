using System.Globalization;
using Keva.Journal.Directories;
using Keva.Node.Backups.Files;
using Keva.Node.Base;
using Keva.Node.Contracts;
using Keva.Node.Recovery.Offline;
using Keva.Node.Recovery.Repairs;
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
internal sealed class RecoveryRun(IRecoveryDirectory directory, BackupSurvey backups, string name, Func<ulong> newId, TimeProvider clock)
{
    /// <summary>Returns the state of the backups, if the step has restored it.</summary>
    /// <exception cref="IOException">The step has failed, and can be repeated.</exception>
    public async Task<BuiltState?> TakeAsync(RecoveryStep step)
    {
        switch (step.Action)
        {
            case RecoveryAction.Repair:
                await RepairAsync(step.Cluster);
                return null;
            case RecoveryAction.RestoreMain:
                return await RestoreMainAsync(step.Cluster, step.Table!);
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

    private async Task<BuiltState> RestoreMainAsync(string lost, GroupTable table)
    {
        await using var file = directory.CreateScratchFile();
        var state = await BuildAsync(lost, file);
        await KeepBackupAsync(unless: identity => SuccessorId.Follows(new ClusterId(identity.Cluster).ToString(), lost));
        file.Position = 0;
        using var reader = new BackupReader(file, "the newest state");
        var restore = new MainGroupRestore(reader, await reader.BeginAsync(CancellationToken.None), table);
        using var held = directory.Open();
        var self = ClusterRestore.MemberUntilStart(held.Identity.Node, name);
        await restore.RunAsync(held, self, SuccessorId.Create(lost, isRepaired: true, newId()), clock.GetUtcNow());
        return state;
    }

    private async Task JoinAsync(ClusterId cluster)
    {
        await KeepBackupAsync(unless: _ => false);
        using var held = directory.Open();
        if (held.Identity.Cluster != cluster.Value)
        {
            await SurvivorAdoption.RunAsync(held, cluster);
        }
    }

    /// <summary>An interrupted step may have changed the directory, and the backup from before that step must not be replaced.</summary>
    private async Task KeepBackupAsync(Func<NodeIdentity, bool> unless)
    {
        NodeIdentity identity;
        using (var held = directory.Open())
        {
            identity = held.Identity;
        }

        if (identity.IsAdmitted && !unless(identity))
        {
            using var node = await StoppedNode.OpenAsync(directory.Open());
            await directory.KeepBackupAsync(node);
        }
    }

    private async Task<BuiltState> BuildAsync(string lost, Stream file)
    {
        var (state, _) = await backups.BuildAsync(lost, file, CancellationToken.None);
        return state ?? throw new BackupException($"the backups of the cluster {lost} are gone");
    }

    private async Task<BuiltState?> RestoreAsync(string lost, bool isEmpty)
    {
        await using var file = directory.CreateScratchFile();
        BuiltState? state = null;
        if (isEmpty)
        {
            // As after any restore, the revisions and fences then exceed those that clients still hold.
            using var writer = new BackupWriter();
            await file.WriteAsync(writer.Begin(new BackupDescription("", lost, name, clock.GetUtcNow().UtcDateTime, 0, NodeVersion.Text)));
            await file.WriteAsync(writer.End());
        }
        else
        {
            state = await BuildAsync(lost, file);
        }

        file.Position = 0;
        using var reader = new BackupReader(file, "the newest state");
        var description = await reader.BeginAsync(CancellationToken.None);
        var self = new RestoredNode(name, new NodeId(newId()), SuccessorId.Create(lost, isRepaired: false, newId()), clock.GetUtcNow());
        await directory.ReplaceAsync(new ClusterRestore(reader, description, self));
        return state;
    }
}
