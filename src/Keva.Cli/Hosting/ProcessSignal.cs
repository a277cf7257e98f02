using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Keva.Cli.Hosting;

/// <summary>Sends signals to other processes. .NET itself can only kill a process.</summary>
internal static class ProcessSignal
{
    // These two numbers are the same on all systems that have signals.
    public const int Kill = 9;
    public const int Terminate = 15;

    /// <summary>Suspends a process until it receives <see cref="Continue"/>.</summary>
    public static int Stop => OperatingSystem.IsLinux() ? 19 : 17;

    public static int Continue => OperatingSystem.IsLinux() ? 18 : 19;

    /// <summary>
    /// Sends a signal, unless the process has ended. Windows has no signals, so on Windows this method kills the process and all its child
    /// processes.
    /// </summary>
    public static void Send(Process process, int signal)
    {
        try
        {
            if (OperatingSystem.IsWindows())
            {
                process.Kill(entireProcessTree: true);
            }
            else if (!process.HasExited)
            {
                Send(process.Id, signal);
            }
        }
        catch (InvalidOperationException)
        {
            // The process has ended.
        }
    }

    /// <summary>Sends a signal to the process with this id. Does nothing if that process has ended.</summary>
    public static void Send(int process, int signal) => _ = kill(process, signal);

    [DllImport("libc", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int kill(int process, int signal);
}
