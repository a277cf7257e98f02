using System.CommandLine;
using System.Globalization;
using Keva.Cli.Commands.Backups;
using Keva.Cli.Commands.Shell;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Client;
using Keva.Node.Base.Text;

namespace Keva.Cli.Commands.ImportExport;

/// <summary><c>keva import</c>: writes the keys from an export file to the cluster.</summary>
internal static class ImportCommand
{
    private const string Description = """
        Imports keys from Keva, Consul or etcd. The command reads the output of 'keva export', 'consul kv export' and 'etcdctl get --prefix "" -w json'.

        A key from 'keva export' keeps its deadline, and is left out if it has expired. Keys with a lease or a session are refused.

        Importing a file twice has the same result as importing it once. If an import is interrupted, run it again. To continue where it
        stopped, pass the number that it printed to --skip.

        Example:
          keva import keys.jsonl
          keva import keys.jsonl --dry-run
          keva import keys.jsonl --create
        """;

    /// <summary>How long an import waits for nodes that do not answer.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    public static Command Create(CommandInput input)
    {
        var file = new Argument<string?>("file")
        {
            Description = "the file with the keys; if omitted or -, the standard input is read",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var dryRun = new Option<bool>("--dry-run")
        {
            Description = "change nothing; only check that the file is valid and that the cluster would accept its keys, if it has room",
        };
        var create = new Option<bool>("--create") { Description = "do not overwrite keys that exist already" };
        var skip = new Option<long>("--skip")
        {
            HelpName = "number",
            Description = "skip this number of keys at the beginning of the file",
        };
        var node = new NodeOptions();
        var import = new Command("import", Description) { file, dryRun, create, skip };
        node.AddTo(import);
        import.SetAction((parsed, cancellation) =>
        {
            var path = parsed.GetValue(file) ?? "-";
            if (path == "-" && input.HasCommands)
            {
                Terminal.Error("the shell itself reads the standard input: name a file");
                return Task.FromResult(ExitCode.Usage);
            }

            var plan = new ImportPlan(path, parsed.GetValue(dryRun), parsed.GetValue(create), parsed.GetValue(skip));
            return node.RunAsync(parsed, (connection, output) => RunAsync(connection, plan, output, cancellation));
        });
        return import;
    }

    private static async Task<int> RunAsync(
        NodeConnection connection, ImportPlan plan, CommandOutput output, CancellationToken cancellation)
    {
        using var stop = new StopSignals(cancellation);
        var report = new ImportReport(plan.IsDryRun);
        var run = CreateRun(connection, plan, report);
        try
        {
            if (!plan.IsDryRun)
            {
                await connection.CheckAsync(stop.Token);
            }

            await using var file = await BackupFile.OpenSeekableAsync(plan.Path, stop.Token);
            await CheckAsync(file, plan, stop.Token);
            var isClusterAsked = !plan.IsDryRun || await IsReachableAsync(connection, stop.Token);
            var reader = await ReadFromStartAsync(file, plan.Path, stop.Token);
            try
            {
                await ImportAsync(reader, run, plan.Skip, isClusterAsked, report, stop.Token);
            }
            catch (KevaException refusal) when (refusal.Code == ImportRun.StoreFull && plan is { IsDryRun: false, IsCreateOnly: false })
            {
                // The file may fit as a whole, although it has the growing values before the shrinking ones.
                var done = await run.AbortAsync();
                var again = await ReadFromStartAsync(file, plan.Path, stop.Token);
                var rest = again.ReadAsync(stop.Token).Where(_ => again.Count > done);
                var hasMadeRoom = await ShorterValues.WriteAsync(connection.ForCluster(Timeout), rest, stop.Token);
                if (!hasMadeRoom)
                {
                    throw;
                }

                run.Dispose();
                report = new ImportReport(isDryRun: false);
                run = CreateRun(connection, plan, report);
                reader = await ReadFromStartAsync(file, plan.Path, stop.Token);
                await ImportAsync(reader, run, plan.Skip, isClusterAsked, report, stop.Token);
            }

            report.Print(output, run);
            return report.HasRefused ? ExitCode.Failure : ExitCode.Ok;
        }
        catch (ImportException exception)
        {
            return await AbortAsync(run, plan, $"{BackupFile.NameOf(plan.Path)}, {exception.Message}", ExitCode.Failure);
        }
        catch (KevaException exception)
        {
            // The node speaks of one request, but the import has sent several.
            var problem = RequestFailure.Explain(exception, connection.Node)
                .Replace("Nothing was written.", "Other keys of the file may have been written.", StringComparison.Ordinal);
            return await AbortAsync(run, plan, problem, RequestFailure.ExitCodeOf(exception));
        }
        catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
        {
            return await AbortAsync(run, plan, "stopped", ExitCode.Failure);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return await AbortAsync(run, plan, exception.Message, ExitCode.Failure);
        }
        finally
        {
            run.Dispose();
        }
    }

    private static ImportRun CreateRun(NodeConnection connection, ImportPlan plan, ImportReport report) =>
        new(connection.ForCluster(Timeout), !plan.IsDryRun && plan.IsCreateOnly)
        {
            Refused = report.RecordRefusal,
            IsDryRun = plan.IsDryRun,
        };

    private static async Task<ImportReader> ReadFromStartAsync(Stream file, string path, CancellationToken cancellation)
    {
        file.Position = 0;
        return new ImportReader(await TextInput.DecodeAsync(file, BackupFile.NameOf(path), cancellation));
    }

    /// <summary>Reads the whole file before the first key is written. So a file with a mistake in it changes nothing.</summary>
    /// <exception cref="ImportException">The file cannot be imported.</exception>
    private static async Task CheckAsync(Stream file, ImportPlan plan, CancellationToken cancellation)
    {
        var reader = new ImportReader(await TextInput.DecodeAsync(file, BackupFile.NameOf(plan.Path), cancellation));
        var hasValues = false;
        await foreach (var entry in reader.ReadAsync(cancellation))
        {
            hasValues |= !entry.LacksValue;
        }

        if (!reader.HasContent)
        {
            throw new ImportException("there is nothing in it; perhaps the program that should write it has failed");
        }

        if (reader.HasMore)
        {
            throw new ImportException(
                "it is not complete: its property 'more' says that there are further keys. Export again without a limit. "
                + "To import only these keys, remove that property, as with jq 'del(.more)'");
        }

        if (plan.Skip > reader.Count)
        {
            throw new ImportException(
                $"it has only {CountText.Of(reader.Count, "key")}, so --skip is too large, or meant for another file");
        }

        if (reader.Count > 0 && !hasValues)
        {
            throw new ImportException(
                "no key in it has a value, so it is a list of keys; 'etcdctl get' without --keys-only writes the values, too");
        }
    }

    /// <summary>
    /// Finds out whether the cluster answers. A dry run also works without the cluster, but then it checks only the file, and tells the
    /// user so.
    /// </summary>
    private static async Task<bool> IsReachableAsync(NodeConnection connection, CancellationToken cancellation)
    {
        try
        {
            await connection.CheckAsync(cancellation);
            return true;
        }
        catch (KevaException exception)
        {
            Terminal.Error(
                "only the file was checked, and not whether the cluster accepts its keys: "
                + $"{RequestFailure.Explain(exception, connection.Node)}");
            return false;
        }
    }

    private static async Task ImportAsync(
        ImportReader reader, ImportRun run, long skip, bool isClusterAsked, ImportReport report, CancellationToken cancellation)
    {
        using var progress = new ProgressLine();
        await foreach (var entry in reader.ReadAsync(cancellation))
        {
            if (reader.Count <= skip)
            {
                run.Skip();
                continue;
            }

            report.Record(entry);
            if (entry.Problem is { } problem)
            {
                report.RecordRefusal(entry, problem);
                run.Skip();
            }
            else if (isClusterAsked && !entry.HasExpired)
            {
                await run.AddAsync(entry, cancellation);
            }
            else
            {
                run.Skip();
            }

            progress.Print(() => CountText.Of(reader.Count, "key"));
        }

        await run.FlushAsync(cancellation);
    }

    /// <summary>Prints the problem, and tells the user how to resume the import.</summary>
    private static async Task<int> AbortAsync(ImportRun run, ImportPlan plan, string problem, int exitCode)
    {
        Terminal.Error(problem);
        if (!plan.IsDryRun && await run.AbortAsync() is > 0 and var done && done > plan.Skip)
        {
            var command = $"keva import {ShellWords.Quote(plan.Path)}{(plan.IsCreateOnly ? " --create" : "")}";
            var first = done == 1 ? "key is" : CountText.Of(done, "key") + " are";
            Terminal.Error(string.Create(
                CultureInfo.InvariantCulture,
                $"the first {first} done. Import the whole file again, which does no harm, or continue with: {command} --skip {done}"));
        }

        return exitCode;
    }
}
