using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using Keva.Cli.Commands.UserCommands;
using Keva.Client;

namespace Keva.Cli.Commands.Locks;

/// <summary>
/// Runs a command while a lock is held. If the lock cannot be renewed, ends the command before another client can acquire the lock.
/// </summary>
internal static class LockedProcess
{
    /// <summary>For this long after the last renewal, no other client can acquire the lock.</summary>
    public static readonly TimeSpan TimeToLive = TimeSpan.FromSeconds(15);

    /// <summary>
    /// If renewals fail, the lock's remaining time to live shrinks. When it reaches <see cref="TerminateMargin"/>, the command is asked to
    /// end. When it reaches <see cref="KillMargin"/>, the command is killed.
    /// </summary>
    private static readonly TimeSpan TerminateMargin = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan KillMargin = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How often to check the lock's remaining time. A single timer set for the deadline would fire late if the machine was suspended.
    /// </summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Runs the command and returns its exit code.</summary>
    public static async Task<int> RunAsync(string[] command, KevaLock held, CommandSignals signals)
    {
        if (held.TimeLeft <= TerminateMargin)
        {
            Terminal.Error("the lock was lost before the command began");
            return ExitCode.Failure;
        }

        var start = new ProcessStartInfo(command[0], command[1..]) { UseShellExecute = false };
        start.Environment["KEVA_FENCE"] = held.Fence.ToString(CultureInfo.InvariantCulture);
        ProcessTree.AdoptOrphans();
        using var suspensions = new SuspendSignals();
        using var watchdog = new CommandWatchdog();
        try
        {
            using var process = signals.Start(start);
            watchdog.Watch([process.Id], held.TimeLeft - KillMargin);
            await WaitForExitAsync(process, held, signals, suspensions, watchdog);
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
    private static async Task WaitForExitAsync(
        Process command, KevaLock held, CommandSignals signals, SuspendSignals suspensions, CommandWatchdog watchdog)
    {
        var tree = new ProcessTree(command, watchdog.ProcessId);
        var report = Task.CompletedTask;
        var end = command.WaitForExitAsync(CancellationToken.None);
        var areAllAsked = false;
        while (true)
        {
            var left = held.TimeLeft;
            var isCutShort = end.IsCompleted && (signals.HaveReachedCommand || IsSignalExit(command.ExitCode));
            if (end.IsCompleted && (!(isCutShort || areAllAsked) || tree.HasExited))
            {
                await report;
                return;
            }

            // Once the command has ended, the guard can no longer find the command's descendants. So give the guard all their ids before
            // the command is asked to end.
            var isEnding = left <= TerminateMargin || end.IsCompleted;
            watchdog.Watch(isEnding ? tree.Running : [command.Id], left - KillMargin);
            if (!areAllAsked && (left <= TerminateMargin || (isCutShort && !signals.HaveReachedAll)))
            {
                areAllAsked = true;

                // Printing the message can block if the output is a full pipe, or if the user has paused the terminal with Ctrl-S. So print
                // on another thread, and send the signals to the command without delay.
                report = Task.Run(() => Report(left));
                tree.Terminate();
            }

            if (suspensions.TakePending())
            {
                tree.Resume();
            }

            if (left <= KillMargin)
            {
                tree.Kill();
            }

            tree.ReapOrphans();
            await (end.IsCompleted ? Task.Delay(PollInterval) : Task.WhenAny(end, Task.Delay(PollInterval)));
        }
    }

    private static void Report(TimeSpan left)
    {
        if (left <= KillMargin)
        {
            Terminal.Error("the lock is lost; the command is killed");
        }
        else if (left <= TerminateMargin)
        {
            Terminal.Error($"no node has confirmed the lock for {(TimeToLive - left).TotalSeconds:f0} s; the command is asked to end");
        }
    }

    /// <summary>If a signal has ended a program, the exit code is 128 plus the signal's number.</summary>
    private static bool IsSignalExit(int exitCode) => exitCode is > 128 and < 128 + 32;
}
