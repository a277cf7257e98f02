using System.CommandLine;
using System.Globalization;
using Keva.Cli.Printing;
using Keva.Node.Backups.Files;

namespace Keva.Cli.Commands.Backups;

/// <summary><c>keva backup check</c>: checks that a backup is complete and undamaged.</summary>
internal static class BackupCheckCommand
{
    private const string Description = """
        Checks whether a backup is complete and undamaged. Needs no node.

        Example:
          keva backup check nightly.backup
        """;

    public static Command Create()
    {
        var file = new Argument<string>("file") { Description = "the backup file, or '-' to read standard input" };
        var format = new OutputFormatOption();
        var check = new Command("check", Description) { file };
        format.AddTo(check);
        check.SetAction((parsed, cancellation) => RunAsync(parsed.GetRequiredValue(file), format.Read(parsed), cancellation));
        return check;
    }

    private static async Task<int> RunAsync(string path, CommandOutput output, CancellationToken cancellation)
    {
        try
        {
            await using var stream = BackupFile.Open(path);
            using var reader = new BackupReader(stream, BackupFile.NameOf(path));
            using var progress = new ProgressLine();
            var description = await reader.BeginAsync(cancellation);
            while (await reader.ReadAsync(cancellation) is not null)
            {
                progress.Print(() => BackupFile.ProgressOf(reader, stream));
            }

            progress.Dispose();
            var facts = new BackupSummary(description, reader.Keys, reader.Length);
            facts.WarnOfMissingSpaces($"{description.Node} could not read them");
            facts.WarnOfLeftOutPrefixes();
            output.Print(
                facts.ToOutput(path),
                CliJson.Default.BackupOutput,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"whole: {facts.ToText()}, "
                    + $"taken from {description.Node} of '{description.Cluster}' at {description.Time:yyyy-MM-ddTHH:mm:ssZ}"));
            return ExitCode.Ok;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            Terminal.Error(exception.Message);
            return ExitCode.Failure;
        }
    }
}
