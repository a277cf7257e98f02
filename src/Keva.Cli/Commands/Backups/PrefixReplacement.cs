using System.Globalization;
using Keva.Cli.Commands.ImportExport;
using Keva.Cli.Commands.Shell;
using Keva.Client;
using Keva.Journal.Storage;
using Keva.Node.Copies;
using Keva.Node.Recovery.Changes;

namespace Keva.Cli.Commands.Backups;

/// <summary>
/// <c>keva restore --prefix --replace</c>: makes the keys with a prefix what they were, with ordinary writes. The command keeps no state.
/// If it is interrupted, a second run compares again, and writes the rest.
/// </summary>
/// <param name="connection">The cluster.</param>
/// <param name="input">The backup.</param>
/// <param name="prefix">The prefix of the keys. It is not empty, so it matches none of Keva's own records.</param>
/// <param name="isConfirmed">Whether the user has agreed in advance.</param>
internal sealed class PrefixReplacement(NodeConnection connection, BackupInput input, string prefix, bool isConfirmed)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly string shown = Terminal.OneLine(prefix);

    /// <summary>The new file for the present keys; null to choose a name.</summary>
    public string? SavePath { get; init; }

    /// <summary>The options with which the user has named the node.</summary>
    public IEnumerable<string> NodeArguments { get; init; } = [];

    private string Continuation =>
        string.Join(' ', ["keva restore", input.Arguments, "--prefix", ShellWords.Quote(prefix), "--replace --yes", .. NodeArguments]);

    public async Task<int> RunAsync(CancellationToken cancellation)
    {
        using var stop = new StopSignals(cancellation);
        try
        {
            if (Path.Exists(SavePath))
            {
                throw new IOException($"{SavePath} exists, and may have the only copy of some keys. Name a new file with --save");
            }

            await connection.CheckAsync(stop.Token);
            await using var file = await input.OpenSeekableAsync(stop.Token, prefix);
            using var plan = await CompareAsync(file, stop.Token);
            Terminal.Line(Describe(plan));
            if (plan.Count == 0)
            {
                return ExitCode.Ok;
            }

            if (!await ConfirmAsync(stop.Token))
            {
                Terminal.Error($"nothing was changed. To replace the keys, stop their writers, and run: {Continuation}");
                return ExitCode.Failure;
            }

            Terminal.Line($"saved the present keys to {Save(plan.Present)}, for keva import");
            return await WriteAsync(plan, file, stop.Token);
        }
        catch (Exception exception) when (RequestFailure.OfUpload(exception, connection.Node, stop.Token) is var (problem, exitCode))
        {
            Terminal.Error($"{problem.TrimEnd('.')}. Nothing was changed");
            return exitCode;
        }
    }

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    private string Describe(ReplacementPlan plan) =>
        Text($"'{shown}': {plan.Changed} keys to change, {plan.Deleted} to delete, {plan.Unchanged} are as they were")
        + (plan.Expired > 0 ? Text($"; {plan.Expired} have expired since, and do not return") : "")
        + (plan.Spared > 0 ? Text($"; {plan.Spared} stay, because they belong to sessions or are left out of the changes") : "");

    private async Task<ReplacementPlan> CompareAsync(Stream file, CancellationToken cancellation)
    {
        file.Position = 0;
        using var reader = new BackupReader(file, input.Name);
        var description = await reader.BeginAsync(cancellation);
        if (description.MissingSpaces.Where(Overlaps).Concat(description.MissingParts).FirstOrDefault() is { } group)
        {
            throw new IOException($"{input.Name} lacks the keys of '{Terminal.OneLine(group)}'. Use another backup");
        }

        if (description.Without?.FirstOrDefault(leftOut => prefix.StartsWith(leftOut, StringComparison.Ordinal)) is not null)
        {
            throw new IOException($"the changes leave out all keys that begin with '{shown}'. A backup file may have them");
        }

        var plan = new ReplacementPlan(prefix, TimeProvider.System);
        try
        {
            await using var cluster = new KevaClient(connection.ForCluster(Timeout));
            await plan.CompareAsync(reader, new LeftOutPrefixes(description.Without ?? []), cluster, cancellation);
            return plan;
        }
        catch
        {
            plan.Dispose();
            throw;
        }
    }

    private bool Overlaps(string space) =>
        space.StartsWith(prefix, StringComparison.Ordinal) || prefix.StartsWith(space, StringComparison.Ordinal);

    private async Task<bool> ConfirmAsync(CancellationToken cancellation)
    {
        if (!isConfirmed && (Console.IsInputRedirected || Console.IsErrorRedirected))
        {
            return false;
        }

        Terminal.Line("The keys do not change all at once. Programs that write them must be stopped.");
        if (isConfirmed)
        {
            return true;
        }

        await Console.Error.WriteAsync("To replace the keys now, type yes: ");
        return (await Task.Run(Console.ReadLine, CancellationToken.None).WaitAsync(cancellation))?.Trim() is "yes";
    }

    /// <summary>Returns the path of the new, durable file.</summary>
    private string Save(Stream present)
    {
        var stem = Text($"keva-replaced-{TimeProvider.System.GetUtcNow():yyyyMMdd'T'HHmmss'Z'}");
        var path = SavePath ?? Enumerable.Range(1, int.MaxValue - 1)
            .Select(number => number == 1 ? $"{stem}.jsonl" : Text($"{stem}-{number}.jsonl"))
            .First(name => !Path.Exists(name));
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        try
        {
            using var file = new FileStream(path, options);
            present.Position = 0;
            present.CopyTo(file);
            FileSync.FlushIfSupported(file.SafeFileHandle, path);
            DirectorySync.FlushNameIfSupported(file.Name);
            return path;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new IOException(
                $"the present keys cannot be saved ({exception.Message.TrimEnd('.')}). Name another file with --save", exception);
        }
    }

    private async Task<int> WriteAsync(ReplacementPlan plan, Stream file, CancellationToken cancellation)
    {
        // Printed first, so that the user has it even if the process is killed.
        Terminal.Line($"If this is interrupted, finish it with: {Continuation}");
        var report = new ImportReport(isDryRun: false);
        using var run = new ImportRun(connection.ForCluster(Timeout), isConditional: true) { Refused = report.RecordRefusal };
        try
        {
            using (var progress = new ProgressLine())
            {
                foreach (var entry in plan.ReadWrites())
                {
                    await run.AddAsync(entry, cancellation);
                    progress.Print(() => Text($"{run.Written} of {plan.Count} keys"));
                }

                await run.FlushAsync(cancellation);
            }

            // A write also looks skipped if its answer was lost, and the request was repeated.
            using var rest = run.Existing > 0 || report.HasRefused ? await CompareAsync(file, cancellation) : null;
            if (rest is { Count: > 0 })
            {
                Terminal.Error(Text($"{rest.Count} keys were refused, or changed meanwhile. To finish, run: {Continuation}"));
                return ExitCode.Failure;
            }

            Terminal.Line(Text($"'{shown}' is as it was: changed {plan.Changed} keys, deleted {plan.Deleted}"));
            return ExitCode.Ok;
        }
        catch (Exception exception) when (RequestFailure.OfUpload(exception, connection.Node, cancellation) is var (problem, exitCode))
        {
            Terminal.Error(problem);
            await run.AbortAsync();
            Terminal.Error($"only a part of the keys may be as they were. To finish, run: {Continuation}");
            return exitCode;
        }
    }
}
