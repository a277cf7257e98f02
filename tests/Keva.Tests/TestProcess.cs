using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Keva.Tests;

/// <summary>Undoes what the process of the tests has inherited, so that no result depends on how the tests were started.</summary>
internal static class TestProcess
{
    private const nint Ignore = 1;

    // Synchronous tests occupy threads of the pool for seconds, and a busy machine gets further threads only slowly. With xunit's minimum
    // of one thread for each test, the sockets and timers of the other tests would wait so long that connections time out.
    private const int MinPoolThreads = 16;

    // A developer's settings for a real cluster. The tests must never reach that cluster.
    private static readonly string[] ClientVariables =
        ["KEVA_ADDRESS", "KEVA_CA", "KEVA_TOKEN", "KEVA_TOKEN_FILE", "KEVA_WORKING_DIRECTORY"];

    // SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGTTIN, SIGTTOU and SIGTSTP.
    private static readonly int[] Signals = [1, 2, 3, 15, 21, 22, OperatingSystem.IsMacOS() ? 18 : 20];

    [ModuleInitializer]
    internal static void Prepare()
    {
        ThreadPool.GetMinThreads(out var workers, out var completions);
        ThreadPool.SetMinThreads(Math.Max(workers, MinPoolThreads), completions);
        foreach (var name in Environment.GetEnvironmentVariables().Keys.Cast<string>()
            .Where(name => ClientVariables.Contains(name) || name.StartsWith("KEVA__", StringComparison.Ordinal)))
        {
            Environment.SetEnvironmentVariable(name, value: null);
        }

        if (!OperatingSystem.IsWindows())
        {
            StopPassingOnIgnoredSignals();
        }
    }

    /// <summary>
    /// A background job of a script ignores SIGINT, and <c>nohup</c> ignores SIGHUP. Child processes inherit an ignored signal, but get the
    /// default action in place of a handler. So each ignored signal gets a handler that does nothing: <c>getpid</c>, which is safe to call
    /// in a handler.
    /// </summary>
    private static void StopPassingOnIgnoredSignals()
    {
        var doNothing = NativeLibrary.GetExport(NativeLibrary.GetMainProgramHandle(), "getpid");

        // Larger than struct sigaction, which begins with the handler.
        var action = new nint[32];
        foreach (var signal in Signals)
        {
            if (GetAction(signal, 0, action) == 0 && action[0] == Ignore)
            {
                _ = SetHandler(signal, doNothing);
            }
        }
    }

    [DllImport("libc", EntryPoint = "sigaction")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int GetAction(int signal, nint newAction, [Out] nint[] action);

    [DllImport("libc", EntryPoint = "signal")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern nint SetHandler(int signal, nint handler);
}
