using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Keva.Cli.Commands.UserCommands;

/// <summary>
/// Starts a program as a shell would. .NET itself prefers files beside this program and in the current directory to the PATH, refuses a
/// script without <c>#!</c>, and lets the new program ignore SIGPIPE.
/// </summary>
internal static class ShellStart
{
    private const string DefaultPath = "/usr/local/bin:/usr/bin:/bin";
    private const int BrokenPipeSignal = 13; // SIGPIPE
    private const int NoSuchFile = 2; // ENOENT
    private const int UnknownFormat = 8; // ENOEXEC
    private const int MayExecute = 1; // X_OK

    /// <exception cref="Win32Exception">The program cannot be started.</exception>
    public static Process Start(ProcessStartInfo start)
    {
        if (OperatingSystem.IsWindows())
        {
            return Process.Start(start)!;
        }

        // A new program inherits an ignored signal, but not a handler. So give the signal a handler that does nothing.
        _ = signal(BrokenPipeSignal, NativeLibrary.GetExport(NativeLibrary.GetMainProgramHandle(), "getpid"));
        start.FileName = Find(start.FileName);
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception exception) when (exception.NativeErrorCode == UnknownFormat)
        {
            start.ArgumentList.Insert(0, start.FileName);
            start.FileName = "/bin/sh";
            return Process.Start(start)!;
        }
    }

    private static string Find(string name)
    {
        if (name.Contains('/', StringComparison.Ordinal))
        {
            return Rooted(name);
        }

        // If no file may be executed, starting the first one gives the right error.
        var directories = (Environment.GetEnvironmentVariable("PATH") ?? DefaultPath).Split(':');
        var files = directories.Select(directory => Rooted(Path.Join(directory, name))).Where(File.Exists).ToList();
        return files.Find(file => access(file, MayExecute) == 0) ?? files.FirstOrDefault()
            ?? throw new Win32Exception(NoSuchFile, "the PATH has no such command. For a file in this directory, write ./NAME");
    }

    // Path.GetFullPath would resolve ".." without looking at symbolic links.
    private static string Rooted(string path) => Path.IsPathRooted(path) ? path : Path.Join(Environment.CurrentDirectory, path);

    [DllImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern nint signal(int number, nint handler);

    [DllImport("libc", BestFitMapping = false)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int access([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int mode);
}
