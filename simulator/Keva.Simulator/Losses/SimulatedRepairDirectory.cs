using Keva.Node.Recovery.Executor;
using Keva.Node.Recovery.Offline;
using Keva.Simulator.World;

namespace Keva.Simulator.Losses;

/// <summary>A machine's working directory, as a repair changes it.</summary>
internal sealed class SimulatedRepairDirectory(SimulatedCluster cluster, SimulatedMachine machine) : IRepairDirectory
{
    private readonly List<SimulatedDirectory> opened = [];

    public IStoppedDirectory Open()
    {
        opened.Add(new SimulatedDirectory(cluster, machine));
        return opened[^1];
    }

    public Stream CreateScratchFile() => new MemoryStream();

    public async Task<string> SaveAsync(string name, Func<Stream, Task> write)
    {
        using var file = new MemoryStream();
        await write(file);
        machine.Files[name] = file.ToArray();
        return name;
    }

    // A real restore is complete before it replaces the directory. Here it takes place in the directory, so the step must stay.
    public async Task<string?> ReplaceAsync(ClusterRestore? restore)
    {
        var step = ReadStep();
        machine.Wipe();
        if (step is not null)
        {
            WriteStep(step);
        }

        if (restore is not null)
        {
            using var directory = Open();
            machine.Identity.Current = await restore.WriteAsync(directory, progress: null, CancellationToken.None);
        }

        return null;
    }

    public string? FinishReplacement() => null;

    public byte[]? ReadStep() => machine.Files.GetValueOrDefault(RepairDirectory.StepName);

    public void WriteStep(byte[] step) => machine.Files[RepairDirectory.StepName] = step;

    public void DeleteStep() => machine.Files.Remove(RepairDirectory.StepName);

    /// <summary>Ends the process that works in the directory. The disk never answers it again.</summary>
    public void Crash()
    {
        opened.ForEach(directory => directory.Crash());
        opened.Clear();
    }
}
