using Keva.Cli.Printing;
using Keva.Journal.Storage;
using Microsoft.Win32.SafeHandles;

namespace Keva.Cli.Files;

/// <summary>
/// Writes a file atomically. The content goes to a temporary file in the same directory. When the temporary file is complete, it replaces
/// any existing file at the destination path. If the path is a symbolic link, the link stays, and its target is replaced. Pipes and devices
/// get the content directly, without a temporary file.
/// </summary>
internal sealed class AtomicOutputFile : IDisposable
{
    /// <summary>
    /// The suffix of the temporary file's name. If the program is killed, the temporary file stays until the program writes the same file
    /// again.
    /// </summary>
    private const string Suffix = ".new";

    private const int MaxLinks = 40;
    private const UnixFileMode ForOwner = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode ForGroup = UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute;
    private const UnixFileMode ForOthers = UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    private readonly SyncingStream content;
    private readonly string? finalPath;
    private readonly UnixFile? access;
    private bool isInPlace;

    /// <param name="target">The temporary file, pipe or device that gets the content.</param>
    /// <param name="finalPath">The path of the finished file; null for a pipe or a device.</param>
    /// <param name="access">The owner and the mode of the finished file; null to keep the owner and the mode of the temporary file.</param>
    private AtomicOutputFile(Stream target, string? finalPath = null, UnixFile? access = null)
    {
        content = new SyncingStream(target);
        this.finalPath = finalPath;
        this.access = access;
    }

    public Stream Content => content;

    /// <summary>Writes to the standard output instead of a file. The command fails if the reader leaves before the end.</summary>
    public static AtomicOutputFile ForStandardOutput()
    {
        StandardStreams.OnClosedPipe = ClosedPipe.FailsCommand;
        return new AtomicOutputFile(StandardStreams.Output);
    }

    /// <param name="path">The path of the file.</param>
    /// <param name="isSecret">
    /// Whether only the owner may read the file. There is one exception: if the file already exists and is readable by its group but not by
    /// everybody, the new file gets the same mode.
    /// </param>
    /// <exception cref="IOException">The file cannot be written.</exception>
    public static AtomicOutputFile Create(string path, bool isSecret = true)
    {
        var older = UnixFile.Find(path);
        if (Directory.Exists(path))
        {
            throw new IOException($"{path} is a directory; name a file in it");
        }

        if (older is { IsRegular: false } || (!OperatingSystem.IsLinux() && path.StartsWith("/dev/", StringComparison.Ordinal)))
        {
            return new AtomicOutputFile(new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0));
        }

        var target = FollowLinks(path);
        if (File.Exists(target))
        {
            // If the user has no permission to write to the existing file, do not replace it.
            new FileStream(target, FileMode.Open, FileAccess.Write, FileShare.ReadWrite).Dispose();
        }

        // If all users have access to the existing file, assume that its mode is just the default and was not chosen deliberately. In that
        // case, a new file with secret content is made accessible only to its owner.
        var isByDefault = older is not null && (older.Mode & ForOthers) != UnixFileMode.None;
        return new AtomicOutputFile(
            CreateBeside(target, isSecret), target, isSecret && isByDefault ? older! with { Mode = ForOwner } : older);
    }

    /// <summary>
    /// Discards what was written, so that the caller can write the file again from the beginning. Returns false if that is impossible,
    /// because a pipe or a device has already received the data.
    /// </summary>
    public bool TryRestart()
    {
        if (finalPath is not null)
        {
            content.Clear();
        }

        return !content.HasWritten;
    }

    /// <summary>Makes the file durable at its final path. Call this when everything is written.</summary>
    /// <exception cref="IOException">The disk is full or failed. The path has the whole older file, or the whole new one.</exception>
    public void Complete()
    {
        FlushContent();
        MoveIntoPlace();
        FlushDirectory();
    }

    /// <summary>The first step of <see cref="Complete"/>. It leaves the older file in place.</summary>
    public void FlushContent()
    {
        if (access is not null)
        {
            CopyPermissions(finalPath + Suffix, access);
        }

        content.Sync();
        content.Dispose();
    }

    /// <summary>The second step of <see cref="Complete"/>.</summary>
    public void MoveIntoPlace()
    {
        if (finalPath is not null)
        {
            File.Move(finalPath + Suffix, finalPath, overwrite: true);
        }

        isInPlace = true;
    }

    /// <summary>The last step of <see cref="Complete"/>.</summary>
    public void FlushDirectory()
    {
        if (finalPath is null)
        {
            return;
        }

        try
        {
            DirectorySync.FlushNameIfSupported(finalPath);
        }
        catch (IOException exception)
        {
            throw new IOException($"{finalPath} was written, but a power failure could undo that: {exception.Message}", exception);
        }
    }

    public void Dispose()
    {
        try
        {
            content.Dispose();
        }
        catch (IOException)
        {
            // The disk may be full. The file is being discarded, so the unwritten rest of the buffer does not matter.
        }

        if (!isInPlace && finalPath is not null)
        {
            File.Delete(finalPath + Suffix);
        }
    }

    private static FileStream CreateBeside(string target, bool isSecret)
    {
        var options =
            new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, Share = FileShare.None, BufferSize = 1 << 16 };
        if (isSecret && !OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = ForOwner;
        }

        try
        {
            if (File.Exists(target + Suffix))
            {
                // This fails if another program is writing the temporary file now.
                new FileStream(target + Suffix, FileMode.Open, FileAccess.Write, FileShare.None).Dispose();
            }

            File.Delete(target + Suffix);
            return new FileStream(target + Suffix, options);
        }
        catch (UnauthorizedAccessException exception)
        {
            throw new IOException(
                $"you may not make files in {Path.GetDirectoryName(target)}: "
                + $"{Path.GetFileName(target)}{Suffix} is written there first, and then replaces the older file",
                exception);
        }
    }

    /// <summary>
    /// Follows symbolic links as the operating system does, and returns the path of the file to which they lead. The file need not exist.
    /// </summary>
    private static string FollowLinks(string path)
    {
        path = Path.Combine(Environment.CurrentDirectory, path);
        for (var left = MaxLinks; left > 0; left--)
        {
            var parent = Path.GetDirectoryName(path)!;
            var directory = OperatingSystem.IsWindows() ? Path.GetFullPath(parent) : UnixFile.RealPathOf(parent);
            if (!Directory.Exists(directory))
            {
                throw new IOException($"there is no directory {parent}");
            }

            var file = Path.Join(directory, Path.GetFileName(path));
            if (new FileInfo(file).LinkTarget is not { } target)
            {
                return file;
            }

            path = Path.Combine(directory, target);
        }

        throw new IOException($"{path} is a link that leads to itself");
    }

    private static void CopyPermissions(string file, UnixFile access)
    {
        // Only root may change the owner of a file. Other users may change only its group, and only to a group that they belong to.
        var hasGroup = UnixFile.TryChangeOwner(file, access.Owner, access.Group) || UnixFile.TryChangeOwner(file, owner: -1, access.Group);
        try
        {
            if (!OperatingSystem.IsWindows())
            {
                File.SetUnixFileMode(file, hasGroup ? access.Mode : access.Mode & ~ForGroup);
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // Many shares refuse chmod. The file then keeps the mode with which it was created, which is private for secrets.
        }
    }

    /// <summary>
    /// Flushes a file to the disk after each mebibyte. A Keva node may keep its Raft log on the same disk. If a large file were flushed
    /// only at its end, the node's writes would have to wait until the whole file is on the disk.
    /// </summary>
    private sealed class SyncingStream(Stream target) : WriteOnlyStream
    {
        private const int ChunkBytes = 1 << 20;

        private int unsyncedBytes;

        /// <summary>Whether anything was written.</summary>
        public bool HasWritten { get; private set; }

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            HasWritten |= !buffer.IsEmpty;
            target.Write(buffer);
            unsyncedBytes += buffer.Length;
            if (unsyncedBytes >= ChunkBytes)
            {
                Sync();
            }
        }

        public void Sync()
        {
            if (target is FileStream { CanSeek: true } file)
            {
                file.Flush();
                FileSync.FlushIfSupported(file.SafeFileHandle, file.Name);
            }
            else if (target == StandardStreams.Output && OperatingSystem.IsLinux())
            {
                // The shell may have redirected the output to a file.
                using var output = new SafeFileHandle(1, ownsHandle: false);
                FileSync.FlushIfSupported(output, "the standard output");
            }

            unsyncedBytes = 0;
        }

        public void Clear()
        {
            target.SetLength(0);
            HasWritten = false;
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing && target != StandardStreams.Output)
            {
                target.Dispose();
            }

            base.Dispose(disposing);
        }
    }
}
