using Keva.Node.Recovery.Repairs;

namespace Keva.Simulator.World;

/// <summary>What the keva program and its orchestrator give to a node. A machine without a supervisor is like an embedded node.</summary>
internal interface ISupervisor
{
    /// <summary>Called before each process of the machine starts.</summary>
    void OnStarting();

    /// <summary>A start has found a pending step, and waits for the disk.</summary>
    void OnStepBegun(SimulatedStart start);

    void OnStepTaken(RepairStep.InDirectory step);

    byte[] ReadDesiredState();

    /// <summary>Stops the process, and starts the node again.</summary>
    void Restart(SimulatedProcess process);
}
