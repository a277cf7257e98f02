using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Keva.Cli.Hosting;

namespace Keva.Cli.Commands.UserCommands;

/// <summary>
/// A command with all its descendants: its child processes, their children, and so on. The descendants can be listed only on Linux. On
/// other systems, SIGTERM goes only to the command itself, but a forced kill still includes the descendants.
/// </summary>
/// <param name="command">The command.</param>
/// <param name="excludedPid">The id of another child process of this program, which does not belong to the command; 0 for none.</param>
internal sealed class ProcessTree(Process command, int excludedPid)
{
    private const int SetChildSubreaper = 36;
    private const int AnyProcess = 0;
    private const int OwnGroup = 0;
    private const int DoNotWait = 1;
    private const int Exited = 4;
    private const int LeaveAsZombie = 0x0100_0000;

    /// <summary>Whether the command and all its descendants have ended.</summary>
    public bool HasExited => OperatingSystem.IsLinux() ? FindRunning().Count == 0 : command.HasExited;

    /// <summary>The ids of the processes that still run.</summary>
    public IReadOnlyList<int> Running
    {
        get
        {
            if (OperatingSystem.IsLinux())
            {
                return FindRunning();
            }

            return command.HasExited ? [] : [command.Id];
        }
    }

    /// <summary>
    /// Makes this program the new parent of each descendant whose parent ends. Otherwise, such a descendant could no longer be found.
    /// </summary>
    public static void AdoptOrphans()
    {
        if (OperatingSystem.IsLinux())
        {
            _ = prctl(SetChildSubreaper, 1, 0, 0, 0);
        }
    }

    /// <summary>
    /// Whether this program is in the foreground of a terminal. The terminal then also sends keyboard signals such as Ctrl-C to the
    /// command.
    /// </summary>
    public static bool IsInForeground() => ProcessStat.Read("/proc/self") is { } self && self.Group == self.ForegroundGroup;

    public void Terminate()
    {
        if (OperatingSystem.IsLinux())
        {
            SendToAll(ProcessSignal.Terminate);
        }
        else
        {
            ProcessSignal.Send(command, ProcessSignal.Terminate);
        }
    }

    /// <summary>
    /// Resumes processes that a terminal has suspended. If this program is still in the foreground, the user's shell waits for the whole
    /// pipeline that contains this program. In that case, this method also resumes the other programs of the pipeline, such as <c>tee</c>.
    /// </summary>
    public void Resume()
    {
        if (OperatingSystem.IsLinux() && !IsInForeground())
        {
            SendToAll(ProcessSignal.Continue);
        }
        else
        {
            ProcessSignal.Send(OwnGroup, ProcessSignal.Continue);
        }
    }

    public void Kill()
    {
        if (OperatingSystem.IsLinux())
        {
            SendToAll(ProcessSignal.Kill);
        }
        else if (!command.HasExited)
        {
            command.Kill(entireProcessTree: true);
        }
    }

    /// <summary>
    /// Reaps the orphans that this program has adopted and that have ended. Each of them remains a zombie until its parent asks for its
    /// exit code.
    /// </summary>
    public void ReapOrphans()
    {
        // Only the process id in siginfo_t matters here. In a 64-bit process, four bytes of padding come before that field.
        Span<int> info = stackalloc int[32];
        ref var id = ref info[Environment.Is64BitProcess ? 4 : 3];
        while (OperatingSystem.IsLinux()
            && waitid(AnyProcess, 0, ref MemoryMarshal.GetReference(info), Exited | DoNotWait | LeaveAsZombie) == 0
            && id != 0 && id != command.Id && id != excludedPid)
        {
            _ = waitpid(id, 0, DoNotWait);
            id = 0;
        }
    }

    [DllImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int prctl(int option, nuint first, nuint second, nuint third, nuint fourth);

    [DllImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int waitid(int kind, int id, ref int info, int options);

    [DllImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int waitpid(int process, nint status, int options);

    private void SendToAll(int signal)
    {
        foreach (var process in FindRunning())
        {
            ProcessSignal.Send(process, signal);
        }
    }

    /// <summary>
    /// Returns the running processes, with each parent listed before its children. A shell must get a signal before its child does;
    /// otherwise the shell would start the next line of its script.
    /// </summary>
    private List<int> FindRunning()
    {
        var children = Directory.EnumerateDirectories("/proc")
            .Where(path => char.IsAsciiDigit(path[^1]))
            .Select(ProcessStat.Read)
            .OfType<ProcessStat>()
            .Where(process => process.Id != excludedPid && !process.HasExited)
            .ToLookup(process => process.Parent, process => process.Id);
        var found = children[Environment.ProcessId].ToList();
        for (var next = 0; next < found.Count; next++)
        {
            found.AddRange(children[found[next]].Except(found));
        }

        return found;
    }

    /// <summary>What Linux knows about a process.</summary>
    private sealed record ProcessStat(int Id, bool HasExited, int Parent, int Group, int ForegroundGroup)
    {
        /// <summary>Returns null if the process no longer exists.</summary>
        public static ProcessStat? Read(string directory)
        {
            try
            {
                // The program's name is in parentheses, and may itself contain spaces and parentheses.
                var text = File.ReadAllText(directory + "/stat");
                var fields = text[(text.LastIndexOf(')') + 2)..].Split(' ');
                int Number(int field) => int.Parse(fields[field], CultureInfo.InvariantCulture);
                return new ProcessStat(
                    int.Parse(text.AsSpan(0, text.IndexOf(' ')), CultureInfo.InvariantCulture),
                    HasExited: fields[0] is "Z" or "X",
                    Parent: Number(1),
                    Group: Number(2),
                    ForegroundGroup: Number(5));
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                return null;
            }
        }
    }
}
