using Keva.Cli;
using Keva.Cli.Commands.Restarts;
using Keva.Cli.Commands.Setup;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Setup;

namespace Keva.Cluster.Tests.Restarts;

public sealed class StagedReleaseTests : IDisposable
{
    private const string Reporting = "#!/bin/sh\necho reporting\n";
    private const string Silent = "#!/bin/sh\necho silent\n";

    // Neither unit is that of a real release, so only the files can show that they are unedited.
    private static readonly string ReportingUnit = TestArchive.TodaysUnit + "Alias=kv.service\n";
    private static readonly string SilentUnit = ReportingUnit.Replace("Type=notify", "Type=exec", StringComparison.Ordinal);

    private readonly TemporaryDirectory directory = new();

    private string Target => directory.Sub("opt");

    private string UnitPath => directory.Sub("keva.service");

    private string Program => File.ReadAllText(Path.Combine(Target, "keva"));

    public void Dispose() => directory.Dispose();

    [FactOnLinux]
    public async Task An_archive_that_is_cut_anywhere_or_has_a_changed_byte_changes_nothing()
    {
        Install(Silent, SilentUnit);
        var archive = TestArchive.WriteScript(directory.Path, "new", Reporting, ReportingUnit);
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
        Install(Silent, SilentUnit);

        await AssertRefusedAsync(TestArchive.WriteScript(directory.Path, "foreign", "\0for another processor", ReportingUnit));
        await AssertRefusedAsync(TestArchive.WriteScript(directory.Path, "failing", "#!/bin/sh\nexit 1\n", ReportingUnit));
    }

    [FactOnLinux]
    public Task An_upgrade_replaces_the_program_before_the_unit_and_can_be_repeated_after_a_failure() =>
        AssertReplacedAsync((Silent, SilentUnit), (Reporting, ReportingUnit));

    [FactOnLinux]
    public Task The_way_back_replaces_the_unit_before_the_program_and_can_be_repeated_after_a_failure() =>
        AssertReplacedAsync((Reporting, ReportingUnit), (Silent, SilentUnit));

    private async Task AssertReplacedAsync((string Program, string Unit) from, (string Program, string Unit) to)
    {
        Install(from.Program, from.Unit);
        var archive = TestArchive.WriteScript(directory.Path, "next", to.Program, to.Unit);
        using var running = File.OpenText(Path.Combine(Target, "keva"));

        // While systemd may have either unit in its memory, the program must be the one that suits both.
        using (var first = await StagedRelease.UnpackAsync(archive, Target, CancellationToken.None))
        {
            Assert.Empty(first.FindEdits(UnitPath));
            await Assert.ThrowsAsync<IOException>(() => first.InstallAsync(UnitPath, () => throw new IOException("no reload")));
            Assert.Equal(Reporting, Program);
        }

        using (var second = await StagedRelease.UnpackAsync(archive, Target, CancellationToken.None))
        {
            Assert.Empty(second.FindEdits(UnitPath));
            await second.InstallAsync(UnitPath, () => Task.CompletedTask);
        }

        Assert.Equal((to.Program, UnitFile.ForNode(to.Unit, "db4", "db1:3700")), (Program, await File.ReadAllTextAsync(UnitPath)));
        Assert.Equal(["LICENSE", "keva", "keva-backup-follow.service", "keva.service"], ListTarget());
        Assert.Equal(from.Program, await running.ReadToEndAsync());
    }

    private async Task AssertRefusedAsync(string archive)
    {
        await Assert.ThrowsAsync<InputException>(() => StagedRelease.UnpackAsync(archive, Target, CancellationToken.None));
        Assert.Equal(["keva", "keva.service"], ListTarget());
        Assert.Equal(Silent, Program);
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
