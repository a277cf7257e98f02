using System.Globalization;
using Keva.Journal.Directories;
using Keva.Journal.Storage;
using Keva.Node.Recovery.Offline;

namespace Keva.Node.Recovery.Executor;

/// <summary>A real working directory.</summary>
internal sealed class RepairDirectory(string directory) : IRepairDirectory
{
    public const string StepName = "recovery-step";

    private const string ScratchName = "recovery-scratch";

    private readonly string path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory));

    private string StepPath => Path.Combine(path, StepName);

    private string ScratchPath => Path.Combine(path, ScratchName);

    private string RestoredPath => path + ".restoring";

    // The former directory has this name until the new one is in place, and has the backups.
    private string LeavingPath => path + ".setting-aside";

    public IStoppedDirectory Open() => StoppedDirectory.Open(path);

    public Stream CreateScratchFile()
    {
        // An earlier scratch file may still be open. It keeps its content without its name.
        File.Delete(ScratchPath);
        return PrivateFile.Open(
            ScratchPath,
            new() { Mode = FileMode.Create, Access = FileAccess.ReadWrite, Share = FileShare.Delete, Options = FileOptions.DeleteOnClose });
    }

    public async Task<string> SaveAsync(string name, Func<Stream, Task> write)
    {
        var target = Path.Combine(path, name);
        var temporary = target + AtomicFile.Suffix;
        File.Delete(temporary);
        try
        {
            var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.ReadWrite, BufferSize = 0 };
            await using (var file = PrivateFile.Open(temporary, options))
            {
                await write(file);
                FileSync.Flush(file.SafeFileHandle, temporary);
            }

            File.Move(temporary, target, overwrite: true);
        }
        catch
        {
            // The disk may be full.
            File.Delete(temporary);
            throw;
        }

        DirectorySync.Flush(path);
        return target;
    }

    public async Task<string?> ReplaceAsync(ClusterRestore? restore)
    {
        FinishReplacement();
        if (Directory.Exists(RestoredPath))
        {
            Directory.Delete(RestoredPath, recursive: true);
        }

        if (restore is not null)
        {
            await restore.RunAsync(RestoredPath, progress: null, CancellationToken.None);
        }

        File.Delete(ScratchPath);
        bool hasData;
        using (var held = Open())
        {
            hasData = held.Identity.IsFormed;
        }

        // From here on, the next start finishes the replacement.
        FlushParent();
        Directory.Move(path, LeavingPath);
        FlushParent();
        var aside = FinishReplacement()!;
        if (!hasData)
        {
            Directory.Delete(aside, recursive: true);
            return null;
        }

        return aside;
    }

    public string? FinishReplacement()
    {
        if (!Directory.Exists(LeavingPath))
        {
            return null;
        }

        if (Directory.Exists(RestoredPath))
        {
            // A service manager may have created the missing directory.
            DeleteIfEmpty(path);
            if (!Directory.Exists(path))
            {
                Directory.Move(RestoredPath, path);
                FlushParent();
            }
        }

        CarryBackupsOver();
        File.Delete(Path.Combine(LeavingPath, StepName));
        var aside = string.Create(CultureInfo.InvariantCulture, $"{path}.before-{TimeProvider.System.GetUtcNow():yyyyMMdd'T'HHmmss'Z'}");
        Directory.Move(LeavingPath, aside);
        FlushParent();
        return aside;
    }

    public byte[]? ReadStep() => File.Exists(StepPath) ? File.ReadAllBytes(StepPath) : null;

    public void WriteStep(byte[] step) => AtomicFile.Write(StepPath, step);

    public void DeleteStep()
    {
        if (File.Exists(StepPath))
        {
            File.Delete(StepPath);
            DirectorySync.Flush(path);
        }
    }

    private static void DeleteIfEmpty(string folder)
    {
        if (Directory.Exists(folder) && !Directory.EnumerateFileSystemEntries(folder).Any())
        {
            Directory.Delete(folder);
        }
    }

    private void FlushParent() => DirectorySync.Flush(Path.GetDirectoryName(path)!);

    /// <summary>The backups stay with the node, as those in any other directory do. A later step may need them.</summary>
    private void CarryBackupsOver()
    {
        var backups = Path.Combine(LeavingPath, WorkingDirectory.BackupFolder);
        var target = Path.Combine(path, WorkingDirectory.BackupFolder);
        DeleteIfEmpty(target);
        if (Directory.Exists(backups) && !Directory.Exists(target))
        {
            DirectorySync.Create(path, isPrivate: true);
            Directory.Move(backups, target);
            DirectorySync.Flush(path);
        }
    }
}
