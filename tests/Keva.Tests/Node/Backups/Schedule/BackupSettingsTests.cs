using Keva.Node.Configuration;
using Keva.Node.Hosting.Settings;
using Keva.Tests.Node.Configuration;

namespace Keva.Tests.Node.Backups.Schedule;

public sealed class BackupSettingsTests
{
    private static readonly StartOptions Embedded = new() { WorkingDirectory = "data" };
    private static readonly StartOptions Program = Embedded with { BacksUpByDefault = true };

    [Fact]
    public void The_program_saves_backups_and_changes_in_its_working_directory_without_a_warning()
    {
        var settings = Load(Program);

        Assert.Equal(Path.Combine(settings.WorkingDirectory, "backups"), settings.Backup!.Directory);
        Assert.Equal((true, true), (settings.Backup.IsOwnFolder, settings.Backup.Changes));
        Assert.Empty(SettingsWarnings.Find(settings));
    }

    [Fact]
    public void A_named_directory_gets_changes_but_no_budget()
    {
        var backup = Load(Program with { Set = ["backup.directory=elsewhere"] }).Backup!;

        Assert.Equal(("elsewhere", false, true), (backup.Directory, backup.IsOwnFolder, backup.Changes));
    }

    [Fact]
    public void An_embedded_node_saves_nothing_without_a_directory_and_warns_only_if_its_user_wants_changes()
    {
        Assert.Equal("", Load(Embedded).Backup!.Directory);
        Assert.Null(BackupDirectoryCheck.FindMistake(Load(Embedded)));
        Assert.NotNull(BackupDirectoryCheck.FindMistake(Load(Embedded with { Set = ["backup.changes=on"] })));
    }

    [Fact]
    public void None_turns_backups_off_even_in_a_file_whose_paths_are_relative()
    {
        using var directory = new TemporaryDirectory();
        var file = directory.Write(
            "keva.toml",
            "[backup]\ndirectory = 'none'\nchanges = true\n[[node]]\nidentity = 'a'\naddress = 'localhost'\nkeva_port = 1\nuser_port = 2");

        var settings = Load(Program with { ConfigFile = file, NodeIdentity = "a" });

        Assert.Equal(("", false), (settings.Backup!.Directory, settings.Backup.Changes));
    }

    private static NodeSettings Load(StartOptions options)
    {
        var result = SettingsLoader.Load(options);
        Assert.Empty(result.Problems);
        return result.Settings!;
    }
}
