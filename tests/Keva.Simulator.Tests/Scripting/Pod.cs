using Keva.Node.Backups.Schedule;
using Keva.Simulator.Operations;

namespace Keva.Simulator.Tests.Scripting;

/// <summary>A node of a <see cref="StatefulSet"/>.</summary>
internal sealed class Pod(ScriptedNode node) : SupervisedNode(node.Cluster.Simulated, node.Machine)
{
    public ScriptedNode Node => node;

    /// <summary>Restarts the node with these settings for its backups.</summary>
    public void StartBackups(BackupSettings settings)
    {
        node.Machine.BackupSettings = settings;
        var former = node.Process;
        node.Cluster.Do(() => node.Cluster.Simulated.Stop(node.Machine));
        node.Cluster.WaitUntil($"{node} restarts", () => former.IsEnded && node.Machine.Process is { Views.Current.IsReady: true });
    }

    public void BackUp()
    {
        using var file = Volumes.Backups.Create($"{node.Name}-{node.Cluster.Now.Ticks}.backup");
        file.Write(node.BackUp());
    }
}
