using System.Runtime.InteropServices;

namespace Keva.Journal.Storage;

internal static class DiskSpace
{
    /// <summary>The free bytes on the disk of this file; null if the file system does not report them.</summary>
    public static long? FreeBytesFor(string file)
    {
        try
        {
            return new DriveInfo(Path.GetDirectoryName(Path.GetFullPath(file))!) is { TotalSize: > 0 } drive
                ? drive.AvailableFreeSpace
                : null;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }

    /// <summary>Whether both directories are on one file system. False if the operating system does not tell.</summary>
    public static bool AreTogether(string one, string other) => OperatingSystem.IsLinux()
        ? DeviceOf(one) is { } device && device == DeviceOf(other)
        : OperatingSystem.IsWindows() && string.Equals(RootOf(one), RootOf(other), StringComparison.OrdinalIgnoreCase);

    private static string? RootOf(string path) => Path.GetPathRoot(Path.GetFullPath(path));

    // The struct that statx(2) fills has the same layout on every processor architecture.
    private static ulong? DeviceOf(string path)
    {
        const int CurrentDirectory = -100; // AT_FDCWD
        const int DeviceOffset = 136;
        Span<byte> facts = stackalloc byte[256];
        try
        {
            var isKnown = statx(CurrentDirectory, path, 0, 0, ref MemoryMarshal.GetReference(facts)) == 0;
            return isKnown ? MemoryMarshal.Read<ulong>(facts[DeviceOffset..]) : null;
        }
        catch (EntryPointNotFoundException)
        {
            // Older versions of musl lack the function.
            return null;
        }
    }

    [DllImport("libc", BestFitMapping = false, ThrowOnUnmappableChar = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int statx(int directory, [MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags, uint mask, ref byte facts);
}
