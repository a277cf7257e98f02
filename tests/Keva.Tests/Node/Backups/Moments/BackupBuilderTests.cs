using Keva.Node.Backups.Files;
using Keva.Node.Backups.Moments;
using Keva.Node.Backups.Transfer;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Tests.Journal.Support;
using Keva.Tests.Node.Backups.Files;
using static Keva.Tests.Node.Backups.Moments.SampleChain;

namespace Keva.Tests.Node.Backups.Moments;

public sealed class BackupBuilderTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_backup_and_its_changes_give_the_state_of_every_later_revision(int seed)
    {
        var random = new Random(seed);
        var chain = new SampleChain(directory.Path).Run(Set("a/1", "first"), TransactionStep.Set(SystemKeys.Session(1), new byte[8]));
        chain.BackUp();
        for (var step = 0; step < 60; step++)
        {
            chain.Run(random.Next(6) == 0 ? Many(random) : [.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => Draw(random))]);
            _ = random.Next(3) == 0 ? chain.Save() : chain;
            _ = random.Next(10) == 0 ? chain.FinishFile() : null;
        }

        chain.Save();

        foreach (var (revision, expected) in chain.States)
        {
            Assert.Equal(await SampleBackup.ReadAsync(expected), await RestoreAsync(new RestoreTarget(revision)));
        }
    }

    [Fact]
    public async Task A_renewal_reaches_only_the_value_that_it_has_renewed()
    {
        var chain = new SampleChain(directory.Path).Run(Set("a", "1") with { TimeToLive = 1000 });
        chain.BackUp();
        chain.Run(TransactionStep.Touch(Bytes("a"), 5000)).Save();
        var renewed = await SampleBackup.ReadAsync(chain.States[1]);
        Assert.Equal(renewed, await RestoreAsync(RestoreTarget.Latest));

        chain.Run(Set("b", "1")).Run(Set("a", "2") with { TimeToLive = 1000 }).Run(TransactionStep.Touch(Bytes("a"), 9000)).Save();

        Assert.Equal(renewed[0], (await RestoreAsync(new RestoreTarget(Revision: 2)))[0]);
        Assert.Equal(await SampleBackup.ReadAsync(chain.States[3]), await RestoreAsync(RestoreTarget.Latest));
    }

    [Theory]
    [InlineData("cache/a", true)]
    [InlineData("a", false)]
    public async Task The_history_of_a_key_names_its_backup_exactly_if_no_time_restores_the_key(string key, bool isLeftOut)
    {
        new SampleChain(directory.Path) { Without = ["cache/"] }.Run(Set("a", "1"), Set("cache/a", "1")).BackUp();
        var files = await ReadAsync(directory.Path);

        var values = await new KeyPast(new BackupDisk(directory.Path), files, Bytes(key), static _ => { }).ReadAsync(default).ToListAsync();

        Assert.Equal(isLeftOut ? files.Backups[0].File : null, Assert.Single(values).OnlyIn);
    }

    [Fact]
    public async Task A_left_out_prefix_has_no_keys_rather_than_stale_ones()
    {
        new SampleChain(directory.Path) { Without = ["cache/"] }.Run(Set("a", "1"), Set("cache/a", "stale")).BackUp();

        var built = await BuildAsync(directory.Path, await FindAsync(directory.Path, RestoreTarget.Latest));

        Assert.StartsWith("a=", Assert.Single(await SampleBackup.ReadAsync(built)), StringComparison.Ordinal);
        Assert.Equal(["cache/"], (await DescribeAsync(built)).Without!);
    }

    [Fact]
    public async Task A_built_backup_names_the_log_entry_of_its_last_change()
    {
        var chain = new SampleChain(directory.Path).Run(Set("a", "1"));
        chain.BackUp();
        chain.Run(Set("a", "2")).Save().Run(Set("a", "3")).Run(Set("a", "4")).Save();

        foreach (var (revision, index) in new[] { (1, 1), (2, 2), (3, 3), (4, 4) })
        {
            var built = await BuildAsync(directory.Path, await FindAsync(directory.Path, new RestoreTarget(revision)));
            Assert.Equal(index, (await DescribeAsync(built)).Main!.Index);
        }
    }

    [Fact]
    public async Task The_past_of_a_key_has_each_value_once_although_two_nodes_have_saved_it()
    {
        foreach (var chain in new SampleChain[] { new(directory.Path), new(directory.Path, "host2", chain: 2) })
        {
            chain.Run(Set("a/1", "old")).BackUp();
            chain.Run(Set("a/1", "draft"), Set("a/1", "new")).Save().BackUp();
            chain.Run([.. Enumerable.Range(2, 300).Select(number => Set($"a/{number}", ""))]);
            chain.Run(TransactionStep.DeletePrefix(Bytes("a/"))).Run(Set("a/1", "again")).Save();
        }

        var past = new KeyPast(new BackupDisk(directory.Path), await ReadAsync(directory.Path), Bytes("a/1"), static _ => { });
        var values = await past.ReadAsync(default).Select(value => (value.Kind, value.Moment.Revision, value.IsFromBackup)).ToListAsync();

        Assert.Equal(
            [(PastChange.Set, 1L, true), (PastChange.Set, 2L, false), (PastChange.Deleted, 4L, false), (PastChange.Set, 5L, false)],
            values);
    }

    private static async Task<BackupDescription> DescribeAsync(byte[] backup)
    {
        using var reader = new BackupReader(new MemoryStream(backup), "built");
        return await reader.BeginAsync(default);
    }

    private static TransactionStep[] Many(Random random)
    {
        var (prefix, first) = (random.Next(2) == 0 ? "a/" : "b/", random.Next(200));
        return [.. Enumerable.Range(first, 300).Select(number => Set($"{prefix}{number}", ""))];
    }

    private static TransactionStep Draw(Random random)
    {
        var key = $"{(random.Next(2) == 0 ? "a" : "b")}/{random.Next(12)}";
        return random.Next(8) switch
        {
            0 => TransactionStep.Delete(Bytes(key)),
            1 => TransactionStep.DeletePrefix(Bytes(key.AsSpan(0, random.Next(1, 4)).ToString())),
            2 => Set(key, "of a session") with { Session = 1 },
            3 => Set(key, "expires") with { TimeToLive = 60_000 },
            4 => TransactionStep.Set(SystemKeys.Token(Bytes(key)), Bytes("hash")),
            _ => Set(key, $"{random.Next()}"),
        };
    }

    private async Task<List<string>> RestoreAsync(RestoreTarget target) =>
        await SampleBackup.ReadAsync(await BuildAsync(directory.Path, await FindAsync(directory.Path, target)));
}
