using Keva.Node.Backups.Transfer;
using Keva.Node.Recovery.Unattended;
using Keva.Tests.Node.Backups.Moments;

namespace Keva.Tests.Node.Recovery;

public sealed class FormerBackupsTests : IDisposable
{
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("keva-former-");

    private string Missing => Path.Combine(directory.FullName, "missing");

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public async Task A_missing_directory_and_the_backups_of_an_empty_cluster_keep_no_founder_waiting()
    {
        new SampleChain(directory.FullName).BackUp();

        Assert.Null(await FindAsync(Missing, directory.FullName));
    }

    [Fact]
    public async Task A_backup_with_keys_is_found_although_another_directory_is_missing()
    {
        new SampleChain(directory.FullName, cluster: "00bb").Run(SampleChain.Set("a", "1")).BackUp();

        Assert.Contains("00bb", await FindAsync(Missing, directory.FullName), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Keys_that_only_the_saved_changes_have_are_found()
    {
        var chain = new SampleChain(directory.FullName, cluster: "00bb");
        chain.BackUp();
        chain.Run(SampleChain.Set("a", "1")).Save();

        Assert.Contains("00bb", await FindAsync(directory.FullName), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_backup_that_cannot_be_read_may_have_keys()
    {
        await File.WriteAllTextAsync(Path.Combine(directory.FullName, "damaged.backup"), "no backup");

        Assert.Contains("damaged.backup", await FindAsync(directory.FullName), StringComparison.Ordinal);
    }

    private static Task<string?> FindAsync(params string[] paths) => FormerBackups.FindAsync(paths.Select(path => new BackupDisk(path)));
}
