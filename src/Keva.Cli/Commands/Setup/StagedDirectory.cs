using System.Text;
using Keva.Cli.Files;
using Keva.Journal.Storage;

namespace Keva.Cli.Commands.Setup;

/// <summary>A new, private directory that gets its name only when all its files are on the disk.</summary>
internal sealed class StagedDirectory : IDisposable
{
    private readonly string target;
    private bool isKept;

    /// <exception cref="IOException">The path exists already.</exception>
    public StagedDirectory(string path)
    {
        target = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        if (Path.Exists(target))
        {
            throw new IOException($"{path} exists already; name a new directory, or add a new node with --add");
        }

        Root = $"{target}.incomplete-{Path.GetFileNameWithoutExtension(Path.GetRandomFileName())}";
    }

    /// <summary>Where the files are now. The first <see cref="Write"/> creates this directory.</summary>
    public string Root { get; private set; }

    public void Write(string path, string text, bool isSecret = true)
    {
        DirectorySync.Create(Root, isPrivate: true);
        DirectorySync.Create(Path.GetDirectoryName(Path.GetFullPath(path))!, isPrivate: true);
        using var file = AtomicOutputFile.Create(path, isSecret);

        // The files are for Linux, even if this program runs on Windows.
        file.Content.Write(Encoding.UTF8.GetBytes(text.ReplaceLineEndings("\n")));
        file.Complete();
    }

    public void MoveIntoPlace()
    {
        Directory.Move(Root, target);
        Root = target;
        DirectorySync.FlushNameIfSupported(target);
    }

    /// <summary>Without this call, disposal deletes the directory.</summary>
    public void Keep() => isKept = true;

    public void Dispose()
    {
        if (!isKept && Directory.Exists(Root))
        {
            Directory.Delete(Root, recursive: true);
        }
    }
}
