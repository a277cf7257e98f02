using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Keva.Node.Base.Network;

/// <summary>
/// The number of files that the system lets a process have open at once. Sockets count as files, and so do the loaded assemblies.
/// </summary>
internal static class FileDescriptors
{
    // RLIMIT_NOFILE in <sys/resource.h>.
    private const int RlimitNoFile = 7;
    private const int RlimitNoFileBsd = 8;

    // The number of file descriptors reserved for creating threads. Creating a thread opens two files for a moment. If no file descriptor
    // is free, the runtime ends the process. A node creates several threads when it connects to its cluster.
    private const int ReservedForThreads = 10;

    private const string ProbeFile = "/dev/null";

    /// <summary>The maximum number of files that this process may have open; null if the system has no such limit.</summary>
    public static int? Limit
    {
        get
        {
            if (OperatingSystem.IsWindows() || GetLimit(OperatingSystem.IsLinux() ? RlimitNoFile : RlimitNoFileBsd, out var limit) != 0)
            {
                return null;
            }

            return (int)Math.Min(limit.Current, int.MaxValue);
        }
    }

    /// <summary>
    /// The descriptor number that the next opened file gets. That is the lowest free number, so all numbers below it are in use. Works only
    /// where there is a <see cref="Limit"/>.
    /// </summary>
    public static int NextNumber
    {
        get
        {
            using var file = File.OpenHandle(ProbeFile);
            return (int)file.DangerousGetHandle();
        }
    }

    /// <summary>
    /// Whether a socket uses one of the last few file descriptors below the limit. Those descriptors are reserved, because creating a
    /// thread needs free descriptors. If the socket uses one, the caller should close the socket and retry later.
    /// </summary>
    public static bool IsReserved(Socket socket) =>
        Limit is { } limit && socket.SafeHandle.DangerousGetHandle() >= limit - ReservedForThreads;

    [DllImport("libc", EntryPoint = "getrlimit")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int GetLimit(int resource, out ResourceLimit limit);

    [StructLayout(LayoutKind.Sequential)]
    private readonly struct ResourceLimit
    {
        public readonly nuint Current;
        public readonly nuint Max;
    }
}
