using System.Runtime.InteropServices;
using Keva.Cli.Printing;

namespace Keva.Cli.Commands.Locks;

/// <summary>
/// Prevents job control signals from suspending this program. These signals are sent on Ctrl-Z, or when a background job uses its terminal.
/// While suspended, this program would neither renew the lock nor end the command. Suspending the command together with this program would
/// not be safe either: <c>fg</c> resumes the command at once, even if another client has the lock by then.
/// </summary>
internal sealed class SuspendSignals : IDisposable
{
    private readonly PosixSignalRegistration[] registrations;
    private int isPending;

    public SuspendSignals() => registrations = OperatingSystem.IsWindows()
        ? []
        :
        [
            PosixSignalRegistration.Create(PosixSignal.SIGTSTP, OnSuspend),
            PosixSignalRegistration.Create(PosixSignal.SIGTTIN, Refuse),
            PosixSignalRegistration.Create(PosixSignal.SIGTTOU, Refuse),
        ];

    /// <summary>
    /// Returns whether a signal has come since the last call. If so, the caller must resume the command, because the terminal has sent the
    /// same signal to the command.
    /// </summary>
    public bool TakePending() => Interlocked.Exchange(ref isPending, 0) != 0;

    public void Dispose()
    {
        foreach (var registration in registrations)
        {
            registration.Dispose();
        }
    }

    private void OnSuspend(PosixSignalContext context)
    {
        Refuse(context);
        Terminal.Error("a command that holds a lock cannot be suspended");
    }

    private void Refuse(PosixSignalContext context)
    {
        context.Cancel = true;
        Volatile.Write(ref isPending, 1);
    }
}
