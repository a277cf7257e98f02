using Keva.Node.Recovery.Offline;

namespace Keva.Node.Recovery.Executor;

/// <summary>The port through which a repair changes the working directory of a stopped node.</summary>
internal interface IRepairDirectory
{
    /// <summary>Locks the directory until the result is disposed of.</summary>
    /// <exception cref="IOException">The directory is in use, incomplete, or no working directory.</exception>
    IStoppedDirectory Open();

    /// <summary>Creates a file that vanishes when it is closed.</summary>
    Stream CreateScratchFile();

    /// <summary>Writes a file into the directory. The file appears only when it is complete and durable. Returns its path.</summary>
    /// <param name="write">Gets a stream that it can also read.</param>
    Task<string> SaveAsync(string name, Func<Stream, Task> write);

    /// <summary>Moves the directory aside. Returns its new path; null if it had no data, and is gone.</summary>
    /// <param name="restore">Takes the directory's place, and is complete before anything moves. Null to leave no data behind.</param>
    Task<string?> ReplaceAsync(ClusterRestore? restore);

    /// <summary>Finishes a replacement that has broken off. Returns the path of the former data; null if none has broken off.</summary>
    string? FinishReplacement();

    /// <summary>The step that an unattended recovery has yet to finish in this directory; null if there is none.</summary>
    byte[]? ReadStep();

    /// <summary>Durably notes a step. The node may still run.</summary>
    void WriteStep(byte[] step);

    void DeleteStep();
}
