using System.Net.Sockets;
using Microsoft.Extensions.Logging;

namespace Keva.Cli.Hosting;

/// <summary>What a node does differently if systemd has started it.</summary>
internal static class Systemd
{
    /// <summary>Whether the standard error goes to the journal, which adds the time and reads a priority from each line.</summary>
    public static bool IsLoggingToJournal =>
        OperatingSystem.IsLinux()
        && Environment.GetEnvironmentVariable("JOURNAL_STREAM") is { } stream
        && IsJournal(stream, new FileInfo("/proc/self/fd/2").LinkTarget);

    /// <summary>A process inherits the variable even if its output goes elsewhere, so compare inodes (systemd.exec(5)).</summary>
    /// <param name="stream">The value of JOURNAL_STREAM, which is <c>DEVICE:INODE</c>.</param>
    /// <param name="errors">The target of the standard error's link in /proc.</param>
    public static bool IsJournal(string stream, string? errors) => stream.Split(':') is [_, var inode] && errors == $"socket:[{inode}]";

    /// <summary>
    /// Tells a unit of <c>Type=notify</c> that the node listens (sd_notify(3)). The node must not wait for a quorum first, because an
    /// operator starts the hosts one after another.
    /// </summary>
    public static async Task ReportStartAsync(ILogger logger)
    {
        if (!OperatingSystem.IsLinux() || Environment.GetEnvironmentVariable("NOTIFY_SOCKET") is not [var first, .. var rest] address)
        {
            return;
        }

        try
        {
            // An @ stands for the abstract namespace.
            var manager = new UnixDomainSocketEndPoint(first == '@' ? '\0' + rest : address);
            using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            await socket.SendToAsync("READY=1"u8.ToArray(), manager);
        }
        catch (Exception exception) when (exception is SocketException or ArgumentException)
        {
            CliLog.StartNotReported(logger, address, exception.Message);
        }
    }
}
