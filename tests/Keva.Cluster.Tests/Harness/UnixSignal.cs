using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Keva.Cluster.Tests.Harness;

/// <summary>The signals that the tests send; their numbers on this system.</summary>
internal enum UnixSignal
{
    HangUp,
    Interrupt,
    Quit,
    Kill,
    Terminate,
    Stop,
    Continue,
    User1,
    User2,
    Suspend,
    TerminalInput,
    TerminalOutput,
}

/// <summary>Sends a signal to one process, which must be one that the tests have started.</summary>
internal static class UnixSignals
{
    public static void Send(this Process process, UnixSignal signal) => Send(process.Id, signal);

    /// <summary>For <see cref="UnixSignal.Stop"/>, returns only when the process has stopped, which can take a moment.</summary>
    public static void Send(int processId, UnixSignal signal)
    {
        if (SendSignal(processId, NumberOf(signal)) != 0)
        {
            throw new Win32Exception(
                Marshal.GetLastPInvokeError(), $"{signal} to process {processId}: {Marshal.GetLastPInvokeErrorMessage()}");
        }

        if (signal == UnixSignal.Stop && OperatingSystem.IsLinux()
            && !SpinWait.SpinUntil(() => IsPaused(processId) || !Runs(processId), Eventually.Deadline))
        {
            throw new TimeoutException($"process {processId} has not stopped");
        }
    }

    /// <summary>Whether a process with this id exists, even as a zombie.</summary>
    public static bool Exists(int processId) => SendSignal(processId, 0) == 0;

    /// <summary>
    /// Whether the process runs. If it has ended and its parent has not waited for it yet, it exists but does not run. Linux only.
    /// </summary>
    public static bool Runs(int processId) => StateOf($"/proc/{processId}") is not (null or 'Z' or 'X');

    /// <summary>Whether SIGSTOP has taken effect on every thread. Linux only.</summary>
    public static bool IsPaused(int processId)
    {
        try
        {
            return Directory.GetDirectories($"/proc/{processId}/task").All(thread => StateOf(thread) is 'T' or null);
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static char? StateOf(string directory)
    {
        try
        {
            // The state follows the name, which is in parentheses and may itself contain parentheses.
            var status = File.ReadAllText($"{directory}/stat");
            return status[status.LastIndexOf(')') + 2];
        }
        catch (IOException)
        {
            return null;
        }
    }

    private static int NumberOf(UnixSignal signal) => signal switch
    {
        UnixSignal.HangUp => 1,
        UnixSignal.Interrupt => 2,
        UnixSignal.Quit => 3,
        UnixSignal.Kill => 9,
        UnixSignal.Terminate => 15,
        UnixSignal.Stop => OperatingSystem.IsMacOS() ? 17 : 19,
        UnixSignal.Continue => OperatingSystem.IsMacOS() ? 19 : 18,
        UnixSignal.User1 => OperatingSystem.IsMacOS() ? 30 : 10,
        UnixSignal.User2 => OperatingSystem.IsMacOS() ? 31 : 12,
        UnixSignal.Suspend => OperatingSystem.IsMacOS() ? 18 : 20,
        UnixSignal.TerminalInput => 21,
        UnixSignal.TerminalOutput => 22,
        _ => throw new ArgumentOutOfRangeException(nameof(signal), signal, "an unknown signal"),
    };

    [DllImport("libc", EntryPoint = "kill", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int SendSignal(int processId, int signal);
}
