using System.Globalization;
using System.Text;
using Keva.Journal.Storage;

namespace Keva.Journal.Directories;

/// <summary>
/// The exclusive lock on a working directory. It is an operating system lock on open files, so it is released when the process exits or
/// crashes. On Unix the lock is only advisory, so it keeps out only processes that try to take it. Every Keva process does.
/// </summary>
internal sealed class DirectoryLock : IDisposable
{
    public const string AdviceForNewNode = "Two nodes cannot share a working directory. Stop the other one, or use another directory.";

    // The locked byte lies beyond any content that the file can have, because some systems do not let other processes read a locked part.
    private const long LockedByte = 1 << 30;

    private readonly FileStream whole;
    private FileStream? owner;

    private DirectoryLock(FileStream whole) => this.whole = whole;

    /// <param name="advice">What the user should do if another process has the lock.</param>
    /// <exception cref="WorkingDirectoryException">Another process has the lock, or the file system has no locks.</exception>
    public static DirectoryLock Acquire(string directory, string advice)
    {
        var ownerPath = Path.Combine(directory, "lock.pid");
        DirectoryLock? taken = null;
        try
        {
            taken = new DirectoryLock(Open(Path.Combine(directory, "lock"), FileShare.None));
            taken.LockOwner(directory, ownerPath);
            return taken;
        }
        catch (IOException e) when (IsHeldByAnother(e))
        {
            taken?.Dispose();
            throw new WorkingDirectoryException($"{directory} is in use by another process{DescribeOwner(ownerPath)}. {advice}", e);
        }
        catch
        {
            taken?.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        owner?.Dispose();
        whole.Dispose();
    }

    /// <summary>
    /// The main lock, on the file "lock", uses flock(2). A network file system may not support flock, and .NET then goes on without a lock.
    /// So this method also locks the file "lock.pid" with fcntl(2). If the file system refuses that lock, the node must stop before it
    /// writes anything, because SQLite needs fcntl locks, too.
    /// </summary>
    private void LockOwner(string directory, string ownerPath)
    {
        try
        {
            owner = Open(ownerPath, FileShare.ReadWrite | FileShare.Delete);
        }
        catch (IOException)
        {
            // The file "lock.pid" cannot be opened, for example because the disk is full. The lock on the file "lock" is enough.
            return;
        }

        // Only Linux gets the second lock. On Windows the main lock never fails silently, and on macOS .NET cannot lock a byte range.
        if (OperatingSystem.IsLinux())
        {
            try
            {
                owner.Lock(LockedByte, 1);
            }
            catch (IOException e) when (!IsHeldByAnother(e))
            {
                throw new WorkingDirectoryException(
                    $"{directory} is on a file system without locks ({e.Message}), so a second node could use the same data. "
                    + "Use a local disk.",
                    e);
            }
        }

        WriteOwner(owner);
    }

    private static FileStream Open(string path, FileShare share) =>
        PrivateFile.Open(path, new() { Mode = FileMode.OpenOrCreate, Access = FileAccess.ReadWrite, Share = share, BufferSize = 0 });

    // Writes the process id into the file. Another process that finds the directory locked shows the id in its error message.
    private static void WriteOwner(FileStream owner)
    {
        try
        {
            owner.SetLength(0);
            owner.Write(Encoding.ASCII.GetBytes(Environment.ProcessId.ToString(CultureInfo.InvariantCulture)));
        }
        catch (IOException)
        {
            // The write may fail, for example on a full disk. That does no harm, because the lock works without the process id.
        }
    }

    private static bool IsHeldByAnother(IOException e)
    {
        const int windowsSharingViolation = unchecked((int)0x80070020);
        const int linuxWouldBlock = 11;
        const int macWouldBlock = 35;
        var wouldBlock = OperatingSystem.IsMacOS() ? macWouldBlock : linuxWouldBlock;
        return e.HResult == (OperatingSystem.IsWindows() ? windowsSharingViolation : wouldBlock);
    }

    private static string DescribeOwner(string ownerPath)
    {
        try
        {
            using var file = new FileStream(ownerPath, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            using var reader = new StreamReader(file, Encoding.ASCII);
            return int.TryParse(reader.ReadToEnd(), CultureInfo.InvariantCulture, out var pid)
                ? string.Create(CultureInfo.InvariantCulture, $" (process id {pid})")
                : "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
