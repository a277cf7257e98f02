using System.Text;
using Keva.Node.Membership.Stops;
using Keva.Node.Recovery.Repairs;
using Keva.Simulator.World;

namespace Keva.Simulator.Operations;

/// <summary>A node under systemd or a kubelet, with its real reconciler and its real stop permits.</summary>
internal class SupervisedNode : ISupervisor
{
    private readonly SimulatedCluster cluster;
    private readonly SimulatedMachine machine;
    private SimulatedProcess? terminating;
    private SimulatedProcess? asking;
    private StopKind kind;
    private string mounted = "";

    public SupervisedNode(SimulatedCluster cluster, SimulatedMachine machine)
    {
        this.cluster = cluster;
        this.machine = machine;
        Volumes = new PodVolumes(cluster);
        machine.Supervisor = this;
        machine.BackupVolume = Volumes;
    }

    /// <summary>The node has got leave to stop.</summary>
    public event Action<StopAnswer>? Permitted;

    public SimulatedMachine Machine => machine;

    /// <summary>Whether the node starts again after it has ended.</summary>
    public bool IsWanted { get; set; }

    /// <summary>The node does not start before this time.</summary>
    public TimeSpan HeldUntil { get; set; }

    /// <summary>The file with the desired state. A terminating pod does not see its changes.</summary>
    public string DesiredState { get; set; } = "";

    /// <summary>The file that a new process gets at once, although it has not reached the running pods yet; null for none.</summary>
    public string? DesiredStateAtStart { get; set; }

    /// <summary>The text of the warning <c>desired_state</c>.</summary>
    public string Warning => machine.Process?.Parts?.Reconciler.Finding is { } finding ? $"{finding.Text} {finding.Hint}" : "";

    /// <summary>Whether the node has stopped for a step of a recovery.</summary>
    public bool IsRecovering { get; private set; }

    public bool IsTerminating => terminating is { IsEnded: false };

    /// <summary>Whether the node is ready, and nobody has begun to stop it.</summary>
    public bool IsAvailable => !IsTerminating && machine.Process is { IsReady: true, IsStopping: false };

    public PodVolumes Volumes { get; }

    /// <summary>Runs <c>keva cluster await-stop</c>, and then stops the node.</summary>
    public void Terminate(StopKind request = StopKind.Termination)
    {
        machine.Start?.Kill();
        terminating = machine.Process;
        kind = request;
    }

    /// <summary>What the supervisor does regularly.</summary>
    public void Tick()
    {
        if (IsWanted && !IsRecovering && cluster.World.Now >= HeldUntil)
        {
            cluster.Start(machine);
        }

        if (machine.Process is not { Gateway: not null, Host.IsPaused: false } process)
        {
            return;
        }

        if (!IsTerminating)
        {
            mounted = DesiredState;
        }

        if (terminating == process && asking != process)
        {
            asking = process;
            process.TryOperate(operations => operations.Stops.AskAsync(kind), permit => OnPermit(process, permit));
        }
    }

    public override string ToString() => machine.Name;

    void ISupervisor.OnStarting()
    {
        DesiredState = DesiredStateAtStart ?? DesiredState;
        mounted = DesiredState;
    }

    void ISupervisor.OnStepBegun(SimulatedStart start) => Volumes.MaybeInterrupt(start);

    void ISupervisor.OnStepTaken(RepairStep.InDirectory step) => Volumes.Steps.Add(step);

    byte[] ISupervisor.ReadDesiredState() => Encoding.UTF8.GetBytes(mounted);

    void ISupervisor.Restart(SimulatedProcess process)
    {
        // Raft's rules hold until a volume is lost.
        cluster.Guard(() => Rules.Rule.Require(!cluster.ChecksRules, "no recovery without a loss", $"{process} stops for a step"));
        IsRecovering = true;
        cluster.Stop(machine);
        var delay = cluster.FeatureRandom.Between(TimeSpan.Zero, TimeSpan.FromSeconds(15));
        cluster.WhenEnded(process, () => cluster.After(delay, () => IsRecovering = false));
    }

    private void OnPermit(SimulatedProcess process, StopAnswer permit)
    {
        cluster.Log($"{process} asks to stop: {permit.Reason}");
        if (permit.IsGranted && !process.IsEnded)
        {
            Permitted?.Invoke(permit);
            cluster.Stop(machine);
        }
        else
        {
            cluster.After(TimeSpan.FromSeconds(1), () => asking = null);
        }
    }
}
