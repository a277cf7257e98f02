using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using Keva.Cli.Commands.UserCommands;
using Keva.Cli.Printing;
using Keva.Client;

namespace Keva.Cli.Commands.Locks;

/// <summary>
/// Runs a command while a lock is held. If the lock cannot be renewed, ends the command before another client can acquire the lock.
/// </summary>
internal static class LockedProcess
{
    /// <summary>For this long after the last renewal, no other client can acquire the lock.</summary>
    public static readonly TimeSpan TimeToLive = TimeSpan.FromSeconds(15);

    /// <summary>The command is killed this long before the lock can pass on.</summary>
    private static readonly TimeSpan KillMargin = TimeSpan.FromSeconds(2);

    /// <summary>Runs the command and returns its exit code.</summary>
    public static async Task<int> RunAsync(string[] words, KevaLock held, CommandSignals signals)
    {
        if (held.TimeLeft - KillMargin <= UserCommand.GracePeriod)
        {
            Terminal.Error("the lock was lost before the command began");
            return ExitCode.Failure;
        }

        var start = new ProcessStartInfo(words[0], words[1..]) { UseShellExecute = false };
        start.Environment["KEVA_FENCE"] = held.Fence.ToString(CultureInfo.InvariantCulture);
        using var suspensions = new SuspendSignals();
        using var watchdog = new CommandWatchdog();
        try
        {
            using var command = signals.Start(start, watchdog);
            await command.WaitAsync(new CommandLimits(held.LostToken)
            {
                TimeLeft = () => held.PromisedTime - KillMargin,
                WasCutShort = exitCode => signals.HaveReachedCommand || IsSignalExit(exitCode),
                HaveAllGotSignal = () => signals.HaveReachedAll,
                MustResume = suspensions.TakePending,
                OnTerminating = left => Terminal.Error(DescribeEnd(held, left)),
            });
            return command.Process.ExitCode;
        }
        catch (Win32Exception exception)
        {
            Terminal.Error($"cannot run '{words[0]}': {exception.Message}");
            return ExitCode.Failure;
        }
    }

    private static string DescribeEnd(KevaLock held, TimeSpan left)
    {
        if (left <= TimeSpan.Zero)
        {
            return "the lock is lost; the command is killed";
        }

        return held.LostToken.IsCancellationRequested
            ? "an operator has revoked the lock; the command is asked to end"
            : $"no node has confirmed the lock for {(TimeToLive - KillMargin - left).TotalSeconds:f0} s; the command is asked to end"
                + (held.Trouble is { } trouble ? $". The reason: {trouble}" : "");
    }

    /// <summary>If a signal has ended a program, the exit code is 128 plus the signal's number.</summary>
    private static bool IsSignalExit(int exitCode) => exitCode is > 128 and < 128 + 32;
}
