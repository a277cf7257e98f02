namespace Keva.Journal.Storage;

/// <summary>Creates files for secrets. Such a file is readable only by its owner from the moment it is created.</summary>
internal static class PrivateFile
{
    /// <exception cref="IOException">A file with this name exists already, or no file can be created.</exception>
    public static FileStream Create(string path)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        return new FileStream(path, options);
    }
}
