using System.Diagnostics;
using System.Globalization;
using System.Text;
using Keva.Cli.Commands.UserCommands;
using Keva.Client.Queues;

namespace Keva.Cli.Commands.Queues;

/// <summary>Runs the user's command for one job at a time.</summary>
internal sealed class JobProcess(string[] command) : IDisposable
{
    private static readonly TimeSpan KillDelay = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    // A background process of the command may keep the standard error open for ever.
    private static readonly TimeSpan ErrorsTimeout = TimeSpan.FromSeconds(1);

    private readonly CommandWatchdog watchdog = new();

    /// <exception cref="JobFailedException">The command's exit code is not 0.</exception>
    public async Task RunAsync(JobClaim claim, CancellationToken cancellation)
    {
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardError = true,
        };
        start.Environment["KEVA_JOB_ID"] = claim.Id;
        start.Environment["KEVA_JOB_ATTEMPT"] = claim.Attempt.ToString(CultureInfo.InvariantCulture);
        ProcessTree.AdoptOrphans();
        using var process = Process.Start(start)!;
        watchdog.Watch([process.Id], KillDelay);
        var tree = new ProcessTree(process, watchdog.ProcessId);
        var errors = new ErrorTail();
        var copying = errors.CopyAsync(process.StandardError.BaseStream);
        _ = FeedAsync(process.StandardInput.BaseStream, claim.Entry.Value);

        await process.WaitForExitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // A command may exit with 0 after SIGTERM, without having done its job.
        var isInterrupted = cancellation.IsCancellationRequested;
        if (isInterrupted)
        {
            await EndAsync(tree);
            await process.WaitForExitAsync(CancellationToken.None);
        }

        watchdog.Watch([], TimeSpan.Zero);
        tree.ReapOrphans();
        await copying.WaitAsync(ErrorsTimeout, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (isInterrupted || process.ExitCode != 0)
        {
            cancellation.ThrowIfCancellationRequested();
            throw new JobFailedException(
                string.Create(CultureInfo.InvariantCulture, $"The command exited with {process.ExitCode}. {errors.LastLine}").TrimEnd());
        }
    }

    public void Dispose() => watchdog.Dispose();

    private static async Task FeedAsync(Stream input, ReadOnlyMemory<byte> job)
    {
        try
        {
            await using (input)
            {
                await input.WriteAsync(job);
            }
        }
        catch (IOException)
        {
            // The command need not read its input.
        }
    }

    private static async Task EndAsync(ProcessTree tree)
    {
        tree.Terminate();
        var began = Stopwatch.GetTimestamp();
        while (!tree.HasExited && Stopwatch.GetElapsedTime(began) < KillDelay)
        {
            await Task.Delay(PollInterval);
        }

        tree.Kill();
    }

    /// <summary>Passes the command's standard error on, and keeps its end for the dead letter.</summary>
    private sealed class ErrorTail
    {
        private const int MaxBytes = 500;

        private volatile byte[] tail = [];

        public string LastLine => Encoding.UTF8.GetString(tail).TrimEnd().Split('\n')[^1];

        public async Task CopyAsync(Stream errors)
        {
            await using var source = errors;
            await using var target = Console.OpenStandardError();
            var buffer = new byte[4096];
            while (await source.ReadAsync(buffer) is > 0 and var count)
            {
                byte[] recent = [.. tail, .. buffer.AsSpan(0, count)];
                tail = recent[Math.Max(0, recent.Length - MaxBytes)..];
                await target.WriteAsync(buffer.AsMemory(0, count));
            }
        }
    }
}
