using System.CommandLine;
using Keva.Cli.Files;
using Keva.Cli.Printing;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Moments;

namespace Keva.Cli.Commands.Backups;

/// <summary><c>keva backup build</c>: writes an ordinary backup of any moment that a backup directory has.</summary>
internal static class BackupBuildCommand
{
    private const string Description = """
        Writes a backup of an earlier moment. Reads the backups and the changes in a directory (see the setting backup.changes), and needs
        no node. The result is an ordinary backup, so 'keva cluster repair' can use it.

        With several backup files instead of a directory and --until, writes the newest of them, and takes the spaces and parts that it
        lacks from the others. That result shows no single moment.

        Example:
          keva backup build /backup/keva --until latest --output latest.backup
        """;

    public static Command Create()
    {
        var paths = new Argument<string[]>("directory")
        {
            Description = "a backup directory, or a copy of one; or several backup files",
            Arity = ArgumentArity.OneOrMore,
        };
        var moment = new MomentOptions();
        var output = new Option<string>("--output") { HelpName = "file", Description = "the new backup", Required = true };
        var format = new OutputFormatOption();
        var build = new Command("build", Description) { paths, moment.Until, moment.Cluster, output };
        format.AddTo(build);
        build.SetAction((parsed, cancellation) =>
        {
            var inputs = parsed.GetRequiredValue(paths);
            var name = parsed.GetRequiredValue(output);
            var until = parsed.GetValue(moment.Until);
            var clusterId = parsed.GetValue(moment.Cluster);
            if (Validate(inputs, name, until, clusterId) is { } problem)
            {
                Terminal.Error(problem);
                return Task.FromResult(ExitCode.Usage);
            }

            if (until is null)
            {
                return DirectoryReader.ReportFailuresAsync(async stop => Print(await CombineAsync(inputs, name, stop)), cancellation);
            }

            return DirectoryReader.RunAsync(
                inputs[0],
                async (directory, _) => Print(await BuildAsync(directory, clusterId, until, name)),
                cancellation,
                CommandText.Of(parsed, moment.Until, moment.Cluster));

            int Print(BackupSummary built)
            {
                built.WarnOfLeftOutPrefixes();
                format.Read(parsed).Print(built.ToOutput(name), CliJson.Default.BackupOutput, $"{built.ToText()}, as of {built.TimeText}");
                return ExitCode.Ok;
            }
        });
        return build;
    }

    private static string? Validate(string[] inputs, string output, RestoreTarget? until, string? clusterId)
    {
        if (output is "" or "-")
        {
            return "--output must name a file";
        }

        if (inputs.Length == 1)
        {
            return until is null ? "a directory needs --until" : null;
        }

        return until is null && clusterId is null ? null : "--until and --cluster take one directory";
    }

    private static async Task<BackupSummary> BuildAsync(DirectoryReader directory, string? clusterId, RestoreTarget until, string output)
    {
        var cluster = await directory.ChooseClusterAsync(clusterId);
        using var file = AtomicOutputFile.Create(output);
        var (built, _) = await directory.BuildAsync(cluster, until, file.Content, file.TryRestart);
        file.Complete();
        return built;
    }

    private static async Task<BackupSummary> CombineAsync(string[] inputs, string output, CancellationToken cancellation)
    {
        List<Stream> files = [];
        List<BackupReader> readers = [];
        try
        {
            foreach (var input in inputs)
            {
                files.Add(BackupFile.Open(input));
                readers.Add(new BackupReader(files[^1], BackupFile.NameOf(input)));
            }

            using var file = AtomicOutputFile.Create(output);
            var (description, keys, bytes, skipped) = await CombinedBackupWriter.WriteAsync(readers, file.Content, cancellation);
            file.Complete();
            var built = new BackupSummary(description, keys, bytes);
            built.WarnOfMissingSpaces("no other backup can fill it");
            foreach (var warning in skipped)
            {
                Terminal.Error(Terminal.OneLine(warning));
            }

            return built;
        }
        finally
        {
            readers.ForEach(reader => reader.Dispose());
            files.ForEach(file => file.Dispose());
        }
    }
}
