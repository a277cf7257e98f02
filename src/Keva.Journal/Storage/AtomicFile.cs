namespace Keva.Journal.Storage;

/// <summary>Replaces a <see cref="PrivateFile"/> atomically: after a crash, the file has either its old content or the new one.</summary>
internal static class AtomicFile
{
    /// <summary>The suffix of the temporary file, which may remain after a failure or a crash.</summary>
    public const string Suffix = ".new";

    /// <exception cref="IOException">The disk is full or failed. The file has its old content or the new one.</exception>
    public static void Write(string path, ReadOnlySpan<byte> content)
    {
        var bytes = content.ToArray();
        Write(path, file => file.Write(bytes));
    }

    /// <inheritdoc cref="Write(string, ReadOnlySpan{byte})"/>
    public static void Write(string path, Action<Stream> write)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, BufferSize = 0 };
        var temporary = path + Suffix;
        File.Delete(temporary);
        using (var file = PrivateFile.Open(temporary, options))
        {
            // If root repairs a node's directory, the node's user must still be able to read the file.
            if (Environment.IsPrivilegedProcess)
            {
                UnixFile.Find(path)?.TryPassOwnerTo(file.SafeFileHandle);
            }

            write(file);
            FileSync.Flush(file.SafeFileHandle, temporary);
        }

        File.Move(temporary, path, overwrite: true);
        DirectorySync.Flush(Path.GetDirectoryName(Path.GetFullPath(path))!);
    }
}
