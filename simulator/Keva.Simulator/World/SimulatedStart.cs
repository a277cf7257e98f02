using Keva.Node.Backups.Transfer;
using Keva.Node.Hosting;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Recovery.Unattended;
using Keva.Simulator.Actors;
using Keva.Simulator.Losses;

namespace Keva.Simulator.World;

/// <summary>The beginning of a start, in which the product's <see cref="StartPreparation"/> runs. It takes time only for a step.</summary>
/// <param name="launch">Starts the node on the prepared directory.</param>
internal sealed class SimulatedStart(SimulatedCluster cluster, SimulatedMachine machine, Action launch)
{
    private readonly SimulatedRepairDirectory directory = new(cluster, machine);
    private bool isPrepared;
    private bool waitsForDisk;

    private bool IsUnderWay => machine.Start == this;

    public void Begin()
    {
        machine.Start = this;
        var node = new NodeDirectory(machine.Name, machine.Name);
        IBackupDisk[] backups = machine.BackupVolume is { } volume ? [volume.Disk] : [];
        var clock = new TimeOfDay(cluster.World);
        new InlineContext(cluster.World).Run(
            () => StartPreparation.RunAsync(node, directory, backups, () => (ulong)cluster.FeatureRandom.NextId(), clock, cluster.Logger),
            OnPrepared);
        if (isPrepared)
        {
            Launch();
            return;
        }

        waitsForDisk = true;
        machine.Supervisor?.OnStepBegun(this);
    }

    /// <summary>Ends the process in the middle of its step. Does nothing if the node has been launched.</summary>
    public void Kill()
    {
        if (IsUnderWay)
        {
            cluster.Log($"{machine.Name} is killed in its step");
            End();
        }
    }

    private void OnPrepared(RepairStep.InDirectory? step)
    {
        isPrepared = true;
        if (step is not null && IsUnderWay)
        {
            cluster.Log($"{machine.Name} {RecoveryAdvice.Describe(step)}");
            machine.Supervisor?.OnStepTaken(step);
        }

        // The node must not start in the synchronization context of the preparation.
        if (waitsForDisk)
        {
            cluster.After(TimeSpan.Zero, Launch);
        }
    }

    private void Launch()
    {
        if (IsUnderWay)
        {
            End();
            launch();
        }
    }

    private void End()
    {
        directory.Crash();
        machine.Start = null;
    }

    // The process has no host yet, and a step needs no timers.
    private sealed class TimeOfDay(DeterministicDispatcher world) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => world.BootTime + world.Uptime + world.Now;
    }
}
