using System.CommandLine;
using Keva.Cli.Files;
using Keva.Cli.Printing;

namespace Keva.Cli.Commands.Backups;

/// <summary><c>keva backup build</c>: writes an ordinary backup of any moment that a backup directory has.</summary>
internal static class BackupBuildCommand
{
    private const string Description = """
        Writes a backup of an earlier moment. Reads the backups and the changes in a directory (see the setting backup.changes), and needs
        no node. The result is an ordinary backup, so 'keva cluster repair' can use it.

        Example:
          keva backup build /backup/keva --until latest --output latest.backup
        """;

    public static Command Create()
    {
        var path = MomentOptions.DirectoryArgument();
        var moment = new MomentOptions();
        moment.Until.Required = true;
        var output = new Option<string>("--output") { HelpName = "file", Description = "the new backup", Required = true };
        var format = new OutputFormatOption();
        var build = new Command("build", Description) { path, moment.Until, moment.Cluster, output };
        format.AddTo(build);
        build.SetAction((parsed, cancellation) => DirectoryReader.RunAsync(
            parsed.GetRequiredValue(path),
            async (directory, _) =>
            {
                var name = parsed.GetRequiredValue(output);
                if (name is "" or "-")
                {
                    Terminal.Error("--output must name a file");
                    return ExitCode.Usage;
                }

                var cluster = await directory.ChooseClusterAsync(parsed.GetValue(moment.Cluster));
                using var file = AtomicOutputFile.Create(name);
                var until = parsed.GetRequiredValue(moment.Until)!;
                var (built, _) = await directory.BuildAsync(cluster, until, file.Content, file.TryRestart);
                file.Complete();
                built.WarnOfLeftOutPrefixes();
                format.Read(parsed).Print(built.ToOutput(name), CliJson.Default.BackupOutput, $"{built.ToText()}, as of {built.TimeText}");
                return ExitCode.Ok;
            },
            cancellation,
            CommandText.Of(parsed, moment.Until, moment.Cluster)));
        return build;
    }
}
