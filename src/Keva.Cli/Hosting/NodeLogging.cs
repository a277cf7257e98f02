using Keva.Node.Hosting.Settings;
using Keva.Node.Telemetry;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;

namespace Keva.Cli.Hosting;

/// <summary>Sends the log of a standalone node to the standard error, as text or as JSON.</summary>
internal static class NodeLogging
{
    // The console logger's queue has no limit in bytes, so most lines must wait in the node's own queue.
    private const int ConsoleQueueLines = 64;

    public static void AddLoggers(ILoggingBuilder builder, NodeSettings settings)
    {
        builder.SetMinimumLevel(LogLevel.Information);
        builder.AddFilter("Microsoft", LogLevel.Warning);

        // Turn off the host's own log, so that the reason for a failed start is printed only once, and without a stack trace.
        builder.AddFilter("Microsoft.Extensions.Hosting", LogLevel.None);
        if (settings.Logging.Format == LogFormat.Json)
        {
            builder.AddJsonConsole(console =>
            {
                console.UseUtcTimestamp = true;
                console.TimestampFormat = "yyyy-MM-ddTHH:mm:ss.fffZ";
            });
        }
        else if (Systemd.IsLoggingToJournal)
        {
            builder.AddSystemdConsole();
        }
        else
        {
            builder.AddSimpleConsole(console =>
            {
                // By default, .NET only checks whether the standard output is a terminal.
                console.ColorBehavior = Console.IsErrorRedirected ? LoggerColorBehavior.Disabled : LoggerColorBehavior.Default;
                console.SingleLine = true;
                console.TimestampFormat = "yyyy-MM-dd HH:mm:ss.fff ";
            });
        }

        builder.AddKevaOtlp(settings);
        builder.AddConsole(console =>
        {
            console.LogToStandardErrorThreshold = LogLevel.Trace;
            console.MaxQueueLength = ConsoleQueueLines;
        });
    }
}
