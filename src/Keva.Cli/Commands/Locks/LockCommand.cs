using System.CommandLine;
using System.Diagnostics;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Client;
using Keva.Node.Configuration.Hocon;

namespace Keva.Cli.Commands.Locks;

/// <summary><c>keva lock</c>: acquires a distributed lock, and holds it while another program runs.</summary>
internal static class LockCommand
{
    private const string Description = """
        Holds a lock while your command runs, and exits with that command's exit code. The command gets the environment variable
        KEVA_FENCE, a number that increases each time the lock is acquired. If the command sends this number with its writes to another
        system, that system can refuse delayed writes from earlier holders of the lock. While the command runs, keva keeps renewing the
        lock. If no renewal succeeds for 9 s, keva sends the command SIGTERM, followed by SIGKILL 4 s later. This ensures that the command
        has ended before anybody else can get the lock. keva passes signals on to the command. Without --wait, keva waits for the lock
        without a time limit. If the lock is still taken when the time given with --wait is up, keva exits with 5.

        Example:
          keva lock nightly-report -- echo "nobody else does this now"
          keva lock deploy --wait 10s -- sh -c 'echo "my fence is $KEVA_FENCE"'
        """;

    private static readonly TimeSpan FirstAnswerTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    public static Command Create()
    {
        var name = new Argument<string>("name") { Description = "the name of the lock, any text" };
        var wait = new Option<string?>("--wait")
        {
            HelpName = "time",
            Description = "how long to wait for the lock, such as 10s; 0s: do not wait",
        };
        var command = new Argument<string[]>("command") { Description = "the command to run, after --", Arity = ArgumentArity.OneOrMore };
        var node = new NodeOptions(printsNothing: true);
        var locking = new Command("lock", Description) { name, command, wait };
        node.AddTo(locking);
        locking.SetAction((parsed, cancellation) =>
        {
            if (!TryReadTime(parsed.GetValue(wait), out var timeout))
            {
                Terminal.Error($"--wait is a time such as 10s, not '{parsed.GetValue(wait)}'");
                return Task.FromResult(ExitCode.Usage);
            }

            if (parsed.GetValue(name) is "")
            {
                Terminal.Error("the name of a lock has at least one character");
                return Task.FromResult(ExitCode.Usage);
            }

            return node.RunAsync(
                parsed,
                (connection, _) => RunAsync(connection, parsed.GetValue(name)!, timeout, parsed.GetValue(command)!, cancellation),
                FirstAnswerTimeout);
        });
        return locking;
    }

    private static bool TryReadTime(string? text, out TimeSpan? time)
    {
        time = null;
        if (text is null)
        {
            return true;
        }

        var isTime = DurationFormat.TryParse(text, out var given, out var hasUnit) && hasUnit && given >= TimeSpan.Zero;
        time = given;
        return isTime;
    }

    /// <summary>Keeps waiting through an outage. The place in the lock's queue is then lost.</summary>
    private static async Task<KevaLock?> AcquireAsync(KevaClient keva, string name, TimeSpan? wait, CancellationToken cancellation)
    {
        var waited = Stopwatch.StartNew();
        for (var left = wait; ; await Task.Delay(RetryInterval, cancellation))
        {
            try
            {
                var options = new KevaLockOptions { Wait = left, TimeToLive = LockedProcess.TimeToLive };
                return await keva.TryAcquireLockAsync(name, options, cancellation);
            }
            catch (KevaException exception) when (exception is { IsTransient: true, Code: not "store_full" }
                && !((left = wait - waited.Elapsed) <= TimeSpan.Zero))
            {
                Terminal.Error($"still waiting for the lock: {RequestFailure.ReasonOf(exception)}");
            }
        }
    }

    private static async Task<int> RunAsync(
        NodeConnection connection, string name, TimeSpan? wait, string[] command, CancellationToken cancellation)
    {
        using var signals = new CommandSignals(cancellation);
        try
        {
            await connection.FollowMembersAsync(signals.Stop);
            await using var keva = new KevaClient(connection.ForCluster(RequestTimeout));
            await using var held = await AcquireAsync(keva, name, wait, signals.Stop);
            if (held is not null)
            {
                return await LockedProcess.RunAsync(command, held, signals);
            }

            Terminal.Error($"another client holds the lock '{name}'");
            return ExitCode.ConditionFailed;
        }
        catch (OperationCanceledException) when (signals.Stop.IsCancellationRequested)
        {
            return ExitCode.Failure;
        }
    }
}
