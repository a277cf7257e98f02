namespace Keva.Journal.Storage;

/// <summary>Replaces a file atomically: after a crash, the file has either its old content or the new one.</summary>
internal static class AtomicFile
{
    /// <summary>The suffix of the temporary file, which may remain after a failure or a crash.</summary>
    public const string Suffix = ".new";

    /// <param name="isSecret">Whether only the owner may read the file on Unix.</param>
    /// <exception cref="IOException">The disk is full or failed. The file has its old content or the new one.</exception>
    public static void Write(string path, ReadOnlySpan<byte> content, bool isSecret = false)
    {
        var bytes = content.ToArray();
        Write(path, file => file.Write(bytes), isSecret);
    }

    /// <inheritdoc cref="Write(string, ReadOnlySpan{byte}, bool)"/>
    public static void Write(string path, Action<Stream> write, bool isSecret)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, BufferSize = 0 };
        if (isSecret && !OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        var temporary = path + Suffix;
        File.Delete(temporary);
        using (var file = new FileStream(temporary, options))
        {
            write(file);
            FileSync.Flush(file.SafeFileHandle, temporary);
        }

        File.Move(temporary, path, overwrite: true);
        DirectorySync.Flush(Path.GetDirectoryName(Path.GetFullPath(path))!);
    }
}
