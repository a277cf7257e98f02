using Microsoft.Win32.SafeHandles;

namespace Keva.Journal.Storage;

/// <summary>
/// Creates files for data and secrets. On Unix, only its owner can open such a file, from the moment that it exists. On Windows, the file
/// inherits the rights of its directory.
/// </summary>
internal static class PrivateFile
{
    private const UnixFileMode ForOwner = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <exception cref="IOException">A file with this name exists already, or no file can be created.</exception>
    public static FileStream Create(string path) => Open(path, new() { Mode = FileMode.CreateNew, Access = FileAccess.Write });

    /// <summary>Opens a file in a mode that can create it. An existing file keeps its rights.</summary>
    public static FileStream Open(string path, FileStreamOptions options)
    {
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = ForOwner;
        }

        return new FileStream(path, options);
    }

    /// <summary>
    /// Creates an empty file unless the file exists. An existing file is not opened, because closing it would release SQLite's locks on it
    /// (fcntl(2)).
    /// </summary>
    public static void CreateIfMissing(string path)
    {
        if (!Path.Exists(path))
        {
            Create(path).Dispose();
        }
    }

    /// <summary>Opens a file for reading and writing, and creates the file if it is missing.</summary>
    public static SafeFileHandle OpenHandle(string path, FileShare share)
    {
        CreateIfMissing(path);
        return File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, share);
    }

    /// <summary>Takes all rights to an existing file from everybody but its owner, if this process may do that.</summary>
    public static void Restrict(FileInfo file)
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        try
        {
            // The target of a link may be anybody's file.
            if (file.LinkTarget is null && (file.UnixFileMode & ~ForOwner) != UnixFileMode.None)
            {
                file.UnixFileMode &= ForOwner;
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The file belongs to another user, or its file system has no modes. A volume of a container can be like that, and must work.
        }
    }
}
