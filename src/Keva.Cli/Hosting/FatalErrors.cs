using System.Diagnostics;
using Keva.Cli.Printing;
using Keva.Node.Memory;

namespace Keva.Cli.Hosting;

/// <summary>Reports why a node's process ends. The process ends even if nobody reads its standard error.</summary>
internal static class FatalErrors
{
    private static readonly TimeSpan PrintTimeout = TimeSpan.FromSeconds(2);

    // Leaves the runtime time to write a crash dump.
    private static readonly TimeSpan CrashTimeout = TimeSpan.FromSeconds(10);

    public static Task PrintAsync(string sentence) =>
        Task.WhenAny(Task.Run(() => Terminal.Error(sentence), CancellationToken.None), Task.Delay(PrintTimeout, CancellationToken.None));

    public static void HandleCrashes()
    {
        var advice = $"keva: {OutOfMemory.Advice}";

        // The runtime prints an unhandled exception before it aborts the process, and all other threads run on while that blocks.
        var deadline = new Timer(static _ => Process.GetCurrentProcess().Kill());
        AppDomain.CurrentDomain.UnhandledException += (_, report) =>
        {
            deadline.Change(CrashTimeout, Timeout.InfiniteTimeSpan);

            // An actor that runs out of memory ends the node with an explanation. On any other thread, the runtime would give none.
            if (OutOfMemory.IsCauseOf(report.ExceptionObject as Exception))
            {
                Console.Error.WriteLine(advice);
            }
        };
    }
}
