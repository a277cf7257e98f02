using Keva.Cli.Commands.Restarts;
using Keva.Cli.Commands.Setup;
using Keva.Cli.Printing;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Setup;

namespace Keva.Cluster.Tests.Restarts;

public sealed class StagedReleaseTests : IDisposable
{
    private const string NewProgram = "#!/bin/sh\necho new\n";
    private const string OldProgram = "#!/bin/sh\necho old\n";

    // Neither unit is that of a real release, so only the files can show that they are unedited.
    private static readonly string NewUnit = TestArchive.TodaysUnit + "Alias=kv.service\n";
    private static readonly string OldUnit = TestArchive.TodaysUnit + "Alias=old.service\n";

    private readonly TemporaryDirectory directory = new();

    private string Target => directory.Sub("opt");

    private string UnitPath => directory.Sub("keva.service");

    private string Program => File.ReadAllText(Path.Combine(Target, "keva"));

    public void Dispose() => directory.Dispose();

    [FactOnLinux]
    public async Task An_archive_that_is_cut_anywhere_or_has_a_changed_byte_changes_nothing()
    {
        Install(OldProgram, OldUnit);
        var archive = TestArchive.WriteScript(directory.Path, "new", NewProgram, NewUnit);
        var whole = await File.ReadAllBytesAsync(archive);
        byte[][] damaged =
            [[], whole[..540], whole[..(whole.Length / 2)], whole[..^1], [.. whole[..2000], (byte)~whole[2000], .. whole[2001..]]];

        foreach (var bytes in damaged)
        {
            await File.WriteAllBytesAsync(archive, bytes);
            await AssertRefusedAsync(archive);
        }
    }

    [FactOnLinux]
    public async Task A_program_that_does_not_run_on_this_machine_changes_nothing()
    {
        Install(OldProgram, OldUnit);

        await AssertRefusedAsync(TestArchive.WriteScript(directory.Path, "foreign", "\0for another processor", NewUnit));
        await AssertRefusedAsync(TestArchive.WriteScript(directory.Path, "failing", "#!/bin/sh\nexit 1\n", NewUnit));
    }

    [FactOnLinux]
    public async Task An_upgrade_replaces_the_program_and_the_unit_and_can_be_repeated_after_a_failure()
    {
        Install(OldProgram, OldUnit);
        var archive = TestArchive.WriteScript(directory.Path, "next", NewProgram, NewUnit);
        using var running = File.OpenText(Path.Combine(Target, "keva"));

        using (var first = await StagedRelease.UnpackAsync(archive, Target, CancellationToken.None))
        {
            Assert.Empty(first.FindEdits(UnitPath));
            await Assert.ThrowsAsync<IOException>(() => first.InstallAsync(UnitPath, () => throw new IOException("no reload")));
            Assert.Equal(NewProgram, Program);
        }

        using (var second = await StagedRelease.UnpackAsync(archive, Target, CancellationToken.None))
        {
            Assert.Empty(second.FindEdits(UnitPath));
            await second.InstallAsync(UnitPath, () => Task.CompletedTask);
        }

        Assert.Equal((NewProgram, UnitFile.ForNode(NewUnit, "db4", "db1:3700")), (Program, await File.ReadAllTextAsync(UnitPath)));
        Assert.Equal(["LICENSE", "keva", "keva-backup-follow.service", "keva.service"], ListTarget());
        Assert.Equal(OldProgram, await running.ReadToEndAsync());
    }

    private async Task AssertRefusedAsync(string archive)
    {
        await Assert.ThrowsAsync<InputException>(() => StagedRelease.UnpackAsync(archive, Target, CancellationToken.None));
        Assert.Equal(["keva", "keva.service"], ListTarget());
        Assert.Equal(OldProgram, Program);
    }

    private string[] ListTarget() =>
        [.. new DirectoryInfo(Target).GetFileSystemInfos().Select(entry => entry.Name).Order(StringComparer.Ordinal)];

    private void Install(string program, string template)
    {
        Directory.CreateDirectory(Target);
        directory.WriteFile("opt/keva", program);
        directory.WriteFile("opt/keva.service", template);
        directory.WriteFile("keva.service", UnitFile.ForNode(template, "db4", "db1:3700"));
    }
}
