using System.Text;
using Keva.Journal.Storage;
using Keva.Node.Contracts;

namespace Keva.Node.Hosting;

/// <summary>Reads and writes the <see cref="HistoryFiles"/> of a working directory.</summary>
internal sealed class HistoryFilesOnDisk(string directory)
{
    private readonly string committedPath = Path.Combine(directory, HistoryFiles.CommittedName);
    private Task writing = Task.CompletedTask;
    private bool exists;

    /// <exception cref="IOException">A file cannot be read.</exception>
    public HistoryFiles Open() => new(Read(Path.Combine(directory, HistoryFiles.QuarantineName)), Read(committedPath), TryWrite);

    private static string Read(string path) => File.Exists(path) ? File.ReadAllText(path) : "";

    private bool TryWrite(string text)
    {
        if (!writing.IsCompleted)
        {
            return false;
        }

        writing = Task.Run(() => Write(text));
        return true;
    }

    private void Write(string text)
    {
        try
        {
            // A write that ends after the node has stopped must not create a file.
            if (!exists)
            {
                PrivateFile.CreateIfMissing(committedPath);
                exists = true;
            }

            using var file = File.OpenHandle(committedPath, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
            RandomAccess.Write(file, Encoding.UTF8.GetBytes(text), fileOffset: 0);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The node works without the file, and the journal reports a failing disk.
        }
    }
}
