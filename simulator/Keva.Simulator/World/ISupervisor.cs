namespace Keva.Simulator.World;

/// <summary>What the keva program and its orchestrator give to a node. A machine without a supervisor is like an embedded node.</summary>
internal interface ISupervisor
{
    /// <summary>Called before each process of the machine starts.</summary>
    void OnStarting();

    byte[] ReadDesiredState();

    /// <summary>Stops the process, finishes its pending step, and starts the node again.</summary>
    void Restart(SimulatedProcess process);
}
