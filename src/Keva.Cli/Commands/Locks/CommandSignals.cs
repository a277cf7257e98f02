using System.Diagnostics;
using System.Runtime.InteropServices;
using Keva.Cli.Commands.UserCommands;
using Keva.Cli.Hosting;

namespace Keva.Cli.Commands.Locks;

/// <summary>
/// Handles the signals that <c>keva lock</c> gets. Before the user's command has started, a signal cancels the wait for the lock. Once the
/// command has started, this program passes signals on to the command, and runs until the command has ended.
/// </summary>
internal sealed class CommandSignals : IDisposable
{
    // The signals that are passed on to the command, with their numbers on this system. .NET has names only for the first four.
    private static readonly (PosixSignal Signal, int Number)[] Forwarded =
    [
        (PosixSignal.SIGHUP, 1), (PosixSignal.SIGINT, 2), (PosixSignal.SIGQUIT, 3), (PosixSignal.SIGTERM, 15),
        .. UserSignals().Select(number => ((PosixSignal)number, number)),
    ];

    private readonly Lock gate = new();
    private readonly CancellationTokenSource stop;
    private readonly PosixSignalRegistration[] registrations;
    private Process? command;

    public CommandSignals(CancellationToken cancellation)
    {
        stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        registrations = [.. Forwarded.Select(one => PosixSignalRegistration.Create(one.Signal, context => OnSignal(context, one.Number)))];
    }

    /// <summary>Cancelled by a signal that comes before the command has started.</summary>
    public CancellationToken Stop => stop.Token;

    /// <summary>Whether the user's command has received a signal.</summary>
    public bool HaveReachedCommand { get; private set; }

    /// <summary>Whether the last signal also reached the command's descendants.</summary>
    public bool HaveReachedAll { get; private set; }

    /// <summary>Starts the user's command. From then on, signals are forwarded to that command.</summary>
    /// <exception cref="OperationCanceledException">A signal arrived before the command could start.</exception>
    public UserCommand Start(ProcessStartInfo start, CommandWatchdog watchdog)
    {
        lock (gate)
        {
            stop.Token.ThrowIfCancellationRequested();
            var started = new UserCommand(start, watchdog);
            command = started.Process;
            return started;
        }
    }

    public void Dispose()
    {
        foreach (var registration in registrations)
        {
            registration.Dispose();
        }

        stop.Dispose();
    }

    private static int[] UserSignals()
    {
        if (OperatingSystem.IsWindows())
        {
            return [];
        }

        return OperatingSystem.IsLinux() ? [10, 12] : [30, 31];
    }

    private void OnSignal(PosixSignalContext context, int number)
    {
        context.Cancel = true;
        lock (gate)
        {
            if (command is null)
            {
                _ = stop.CancelAsync();
                return;
            }

            // On Ctrl-C or Ctrl-\, a terminal sends the signal to its whole foreground process group, which includes the command. So do not
            // send it again: many programs treat a second signal as "stop at once".
            HaveReachedAll = context.Signal is PosixSignal.SIGINT or PosixSignal.SIGQUIT && ProcessTree.IsInForeground();
            HaveReachedCommand = true;
            if (!HaveReachedAll)
            {
                ProcessSignal.Send(command, number);
            }
        }
    }
}
