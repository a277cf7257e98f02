using Keva.Cli.Printing;
using Keva.Node.Backups.Files;

namespace Keva.Cli.Commands.Backups;

/// <summary>Opens a backup or an export for reading: a file, or <c>-</c> for the standard input.</summary>
internal static class BackupFile
{
    /// <exception cref="IOException">The file does not exist, or cannot be read.</exception>
    public static Stream Open(string path)
    {
        if (path == "-")
        {
            return StandardStreams.OpenInput();
        }

        if (Directory.Exists(path))
        {
            throw new IOException(
                $"{path} is a directory, and no backup. To make a backup from its files, run: "
                + "keva backup build DIRECTORY --until latest --output FILE");
        }

        return new FileStream(
            path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 1 << 16, FileOptions.SequentialScan);
    }

    /// <summary>
    /// Opens the input so that it can be read twice. If the input is a pipe, its content is copied to a temporary file that only its owner
    /// may read.
    /// </summary>
    /// <exception cref="IOException">The file does not exist, or cannot be read.</exception>
    public static async Task<Stream> OpenSeekableAsync(string path, CancellationToken cancellation)
    {
        var input = Open(path);
        if (input.CanSeek)
        {
            return input;
        }

        await using (input)
        {
            var kept = CreateTemporary();
            try
            {
                await input.CopyToAsync(kept, cancellation);
                kept.Position = 0;
                return kept;
            }
            catch
            {
                await kept.DisposeAsync();
                throw;
            }
        }
    }

    /// <summary>Creates a file that only its owner may read, and that vanishes when it is closed or the process ends.</summary>
    public static FileStream CreateTemporary()
    {
        var path = Path.Combine(Path.GetTempPath(), "keva-" + Path.GetRandomFileName());
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.ReadWrite, BufferSize = 1 << 16 };
        if (OperatingSystem.IsWindows())
        {
            options.Options = FileOptions.DeleteOnClose;
            return new FileStream(path, options);
        }

        options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        var file = new FileStream(path, options);
        File.Delete(path);
        return file;
    }

    public static string NameOf(string path) => path == "-" ? "the standard input" : path;

    /// <summary>Says how many keys have been read. If the input is a file, also says what percentage of the file has been read.</summary>
    public static string ProgressOf(BackupReader reader, Stream stream) =>
        stream.CanSeek && stream.Length > 0
            ? FormattableString.Invariant($"{reader.Keys} keys, {100 * reader.Length / stream.Length} %")
            : FormattableString.Invariant($"{reader.Keys} keys");
}
