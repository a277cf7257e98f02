using System.ComponentModel;
using System.Diagnostics;
using Keva.Cli.Commands.UserCommands;
using Keva.Node.Backups.Copies;

namespace Keva.Cli.Commands.Following;

/// <summary>Runs the user's upload command, and knows how far the uploaded copy reaches.</summary>
internal sealed class Upload(string command, string directory, BackupFollower follower) : IDisposable
{
    // A command that hangs must not keep the follower from deleting old files.
    private static readonly TimeSpan MaxHold = TimeSpan.FromMinutes(5);

    private readonly CommandWatchdog watchdog = new();
    private readonly Stopwatch run = new();
    private (string ClusterId, long Version)? uploaded;

    /// <summary>Null until the command has succeeded.</summary>
    public SafePoint? Safe { get; private set; }

    /// <summary>Zero unless the command runs.</summary>
    public TimeSpan RunningFor => run.Elapsed;

    /// <summary>Runs the command, unless it would find nothing new.</summary>
    /// <exception cref="IOException">The command has failed.</exception>
    public async Task RunAsync(CancellationToken stop)
    {
        // Read the safe point before the version. The files of that version then contain every write up to the safe point.
        var safe = follower.Safe;
        var version = follower.Version;
        if (safe is not null && uploaded != (safe.ClusterId, version))
        {
            follower.HoldsFiles = true;
            var running = RunCommandAsync(stop);
            await running.WaitAsync(MaxHold, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            follower.HoldsFiles = false;
            await running;
            uploaded = (safe.ClusterId, version);
        }

        Safe = safe;
    }

    public void Dispose() => watchdog.Dispose();

    private async Task RunCommandAsync(CancellationToken stop)
    {
        var start = OperatingSystem.IsWindows() ? new ProcessStartInfo("cmd.exe", $"/s /c \"{command}\"") : new("/bin/sh", ["-c", command]);
        start.WorkingDirectory = directory;
        start.RedirectStandardInput = true;
        try
        {
            run.Start();
            using var shell = new UserCommand(start, watchdog);
            shell.Process.StandardInput.Close();
            await shell.WaitAsync(new CommandLimits(stop) { WasCutShort = _ => stop.IsCancellationRequested });
            stop.ThrowIfCancellationRequested();
            var code = shell.Process.ExitCode;
            if (code != 0)
            {
                throw new IOException(FormattableString.Invariant($"the upload command has failed with exit code {code}"));
            }
        }
        catch (Win32Exception failure)
        {
            throw new IOException($"the upload command cannot be started: {failure.Message}", failure);
        }
        finally
        {
            run.Reset();
        }
    }
}
