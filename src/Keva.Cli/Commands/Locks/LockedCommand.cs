using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using Keva.Client;

namespace Keva.Cli.Commands.Locks;

/// <summary>
/// Runs a command while a lock is held. If the lock cannot be renewed, ends the command before another client can acquire the lock.
/// </summary>
internal static class LockedCommand
{
    /// <summary>For this long after the last renewal, no other client can acquire the lock.</summary>
    public static readonly TimeSpan TimeToLive = TimeSpan.FromSeconds(15);

    /// <summary>
    /// If renewals fail, the lock's remaining time to live shrinks. When it reaches <see cref="TimeToEnd"/>, the command is asked to end.
    /// When it reaches <see cref="TimeToDie"/>, the command is killed.
    /// </summary>
    private static readonly TimeSpan TimeToEnd = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan TimeToDie = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How often to check the lock's remaining time. A single timer set for the deadline would fire late if the machine was suspended.
    /// </summary>
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(200);

    /// <summary>Runs the command and returns its exit code.</summary>
    public static async Task<int> RunAsync(string[] command, KevaLock held, CommandSignals signals)
    {
        if (held.TimeLeft <= TimeToEnd)
        {
            Terminal.Error("the lock was lost before the command began");
            return ExitCode.Failure;
        }

        var start = new ProcessStartInfo(command[0], command[1..]) { UseShellExecute = false };
        start.Environment["KEVA_FENCE"] = held.Fence.ToString(CultureInfo.InvariantCulture);
        ProcessFamily.AdoptOrphans();
        using var suspensions = new SuspendSignals();
        using var guard = new LockGuard();
        try
        {
            using var process = signals.Start(start);
            guard.Watch([process.Id], held.TimeLeft - TimeToDie);
            await WaitForEndAsync(process, held, signals, suspensions, guard);
            return process.ExitCode;
        }
        catch (Win32Exception exception)
        {
            Terminal.Error($"cannot run '{command[0]}': {exception.Message}");
            return ExitCode.Failure;
        }
    }

    /// <summary>
    /// Waits until the command has ended. If a signal has ended the command, also waits for all processes that the command has started.
    /// These may outlive the command: for example, a shell that gets a signal ends at once, and leaves its child processes running.
    /// </summary>
    private static async Task WaitForEndAsync(
        Process command, KevaLock held, CommandSignals signals, SuspendSignals suspensions, LockGuard guard)
    {
        var family = new ProcessFamily(command, guard.ProcessId);
        var report = Task.CompletedTask;
        var end = command.WaitForExitAsync(CancellationToken.None);
        var areAllAsked = false;
        while (true)
        {
            var left = held.TimeLeft;
            var isCutShort = end.IsCompleted && (signals.HaveReachedCommand || IsOfSignal(command.ExitCode));
            if (end.IsCompleted && (!(isCutShort || areAllAsked) || family.HasEnded))
            {
                await report;
                return;
            }

            // Once the command has ended, the guard can no longer find the command's descendants. So give the guard all their ids before
            // the command is asked to end.
            var isEnding = left <= TimeToEnd || end.IsCompleted;
            guard.Watch(isEnding ? family.Living : [command.Id], left - TimeToDie);
            if (!areAllAsked && (left <= TimeToEnd || (isCutShort && !signals.HaveReachedAll)))
            {
                areAllAsked = true;

                // Printing the message can block if the output is a full pipe, or if the user has paused the terminal with Ctrl-S. So print
                // on another thread, and send the signals to the command without delay.
                report = Task.Run(() => Report(left));
                family.Terminate();
            }

            if (suspensions.Take())
            {
                family.Resume();
            }

            if (left <= TimeToDie)
            {
                family.Kill();
            }

            family.BuryOrphans();
            await (end.IsCompleted ? Task.Delay(Tick) : Task.WhenAny(end, Task.Delay(Tick)));
        }
    }

    private static void Report(TimeSpan left)
    {
        if (left <= TimeToDie)
        {
            Terminal.Error("the lock is lost; the command is killed");
        }
        else if (left <= TimeToEnd)
        {
            Terminal.Error($"no node has confirmed the lock for {(TimeToLive - left).TotalSeconds:f0} s; the command is asked to end");
        }
    }

    /// <summary>If a signal has ended a program, the exit code is 128 plus the signal's number.</summary>
    private static bool IsOfSignal(int exitCode) => exitCode is > 128 and < 128 + 32;
}
