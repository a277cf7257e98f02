using Keva.Node.Backups.Files;
using Keva.Node.Backups.Moments;
using Keva.Node.Backups.Transfer;
using Keva.Tests.Journal.Support;
using Keva.Tests.Node.Backups.Files;
using static Keva.Tests.Node.Backups.Moments.SampleChain;

namespace Keva.Tests.Node.Backups.Moments;

/// <summary>Each test has a backup of revision 1, and three change files with two moments each. Revision N comes at second N - 1.</summary>
public sealed class MomentFinderTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();
    private readonly SampleChain chain;
    private readonly string[] files;

    public MomentFinderTests() => (chain, files) = WriteChain(new SampleChain(directory.Path));

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData(0, 1)]
    [InlineData(0.999, 1)]
    [InlineData(1, 2)]
    [InlineData(4.5, 5)]
    [InlineData(6, 7)]
    public async Task A_time_gives_the_last_moment_that_is_not_later(double seconds, long revision) =>
        Assert.Equal(revision, (await FindAsync(directory.Path, At(seconds))).Moment.Revision);

    [Fact]
    public async Task A_moment_before_or_after_all_files_is_refused_with_the_nearest_one()
    {
        Assert.Contains("oldest moment is revision 1 at 2027-01-05 14:00:00.000 UTC", await RefusalAsync(At(-1)), StringComparison.Ordinal);
        Assert.Contains("newest moment is revision 7 ", await RefusalAsync(At(7)), StringComparison.Ordinal);
        Assert.Contains("newest moment is revision 7 ", await RefusalAsync(new RestoreTarget(8)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_later_backup_with_the_same_revision_shows_that_the_cluster_was_idle()
    {
        chain.Now += TimeSpan.FromHours(1);
        chain.BackUp();

        Assert.Equal(7, (await FindAsync(directory.Path, At(600))).Moment.Revision);
        Assert.Equal(chain.Now, Assert.Single(await SpansAsync()).To.Time);
    }

    [Fact]
    public async Task A_moment_between_two_chains_is_refused_with_both_ends_of_the_gap()
    {
        var next = new SampleChain(directory.Path, chain: 2) { Now = Start.AddMinutes(1) };
        Enumerable.Range(0, 10).ToList().ForEach(_ => next.Run(Set("a", "later")));
        next.BackUp();

        Assert.Matches("nearest moments are revision 7 .* and revision 10 ", await RefusalAsync(At(30)));
        Assert.Matches("nearest moments are revision 7 .* and revision 10 ", await RefusalAsync(new RestoreTarget(8)));
        Assert.Equal([(1L, 7L), (10L, 10L)], (await SpansAsync()).Select(span => (span.From.Revision, span.To.Revision)));
    }

    [Fact]
    public async Task A_file_that_ends_at_any_byte_never_gives_a_wrong_state()
    {
        foreach (var file in files)
        {
            var whole = await File.ReadAllBytesAsync(file);
            for (var length = 0; length < whole.Length; length++)
            {
                await File.WriteAllBytesAsync(file, whole[..length]);
                var latest = await CheckAllAsync();
                Assert.True(file == files[^1] ? latest is 5 or 6 : latest is null, $"{length} bytes of {file} give revision {latest}");
            }

            await File.WriteAllBytesAsync(file, whole);
        }
    }

    [Fact]
    public async Task A_changed_byte_never_gives_a_wrong_state_and_passes_for_a_torn_write_only_in_the_last_frame()
    {
        foreach (var file in files)
        {
            var bytes = await File.ReadAllBytesAsync(file);
            for (var at = 0; at < bytes.Length; at++)
            {
                bytes[at] ^= 0x10;
                await File.WriteAllBytesAsync(file, bytes);
                bytes[at] ^= 0x10;
                var latest = await CheckAllAsync();
                Assert.True(latest is null || (latest == 6 && file == files[^1]), $"byte {at} of {file} gives revision {latest}");
            }

            await File.WriteAllBytesAsync(file, bytes);
        }
    }

    [Theory]
    [InlineData("missing", "is missing")]
    [InlineData("text", "no change file")]
    [InlineData("of another chain", "another change file")]
    [InlineData("of another place", "another change file")]
    public async Task A_missing_or_foreign_file_is_refused_with_the_last_good_moment(string kind, string problem)
    {
        using var other = new TemporaryDirectory();
        File.Delete(files[1]);
        switch (kind)
        {
            case "text": await File.WriteAllTextAsync(files[1], "<html>502 Bad Gateway</html>"); break;
            case "of another chain": File.Copy(WriteChain(new SampleChain(other.Path, chain: 2)).Files[1], files[1]); break;
            case "of another place": File.Copy(files[2], files[1]); break;
        }

        Assert.Null(await CheckAllAsync());
        Assert.Matches($"{problem}.* last good moment is revision 3 ", await RefusalAsync(RestoreTarget.Latest));
        Assert.NotNull(Assert.Single(await SpansAsync()).Damage);
    }

    [Fact]
    public async Task The_chain_of_another_node_replaces_a_damaged_one_unless_it_ends_earlier()
    {
        var others = WriteChain(new SampleChain(directory.Path, "host2", chain: 2)).Files;
        File.Delete(files[0]);

        var point = await FindAsync(directory.Path, RestoreTarget.Latest);
        Assert.Equal(("host2", 7), (point.Backup.Description.Node, point.Moment.Revision));
        Assert.Single(point.Warnings);

        Array.ForEach(others[1..], File.Delete);
        Assert.Contains("last good moment is revision 3 ", await RefusalAsync(RestoreTarget.Latest), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cluster_that_formed_anew_never_wins_and_the_user_chooses_once_it_has_keys()
    {
        var anew = new SampleChain(directory.Path, cluster: "00bb", chain: 2) { Now = Start.AddHours(1) };
        anew.BackUp();
        Assert.Equal("00aa", (await ReadAsync(directory.Path)).Id);

        anew.Run(Set("a", "new")).Save();

        Assert.Matches("--cluster: 00aa .*; 00bb ", await RefusalAsync(RestoreTarget.Latest));
        Assert.Equal("00bb", (await ReadAsync(directory.Path, "00BB")).Id);
    }

    [Fact]
    public async Task An_empty_cluster_does_not_win_if_the_files_of_the_old_one_cannot_be_read()
    {
        Array.ForEach(files, File.Delete);
        await File.WriteAllTextAsync(Directory.GetFiles(directory.Path).Single(), "damaged");
        new SampleChain(directory.Path, cluster: "00bb", chain: 2).BackUp();

        Assert.Contains("--cluster", await RefusalAsync(RestoreTarget.Latest), StringComparison.Ordinal);
    }

    private static RestoreTarget At(double seconds) => new(Time: Start.AddSeconds(seconds));

    private static (SampleChain Chain, string[] Files) WriteChain(SampleChain sample)
    {
        sample.Run(Set("a", "1")).BackUp();
        string[] keys = ["b", "c", "d"];
        return (sample, [.. keys.Select(key => sample.Run(Set(key, "1")).Save().Run(Set("a", key), Set(key, "2")).Save().FinishFile())]);
    }

    private async Task<string> RefusalAsync(RestoreTarget target) =>
        (await Assert.ThrowsAnyAsync<IOException>(() => FindAsync(directory.Path, target))).Message;

    private async Task<RestorableSpan[]> SpansAsync() =>
        [.. new MomentFinder(new BackupDisk(directory.Path), await ReadAsync(directory.Path), static _ => { }).ListSpans()];

    /// <summary>Each target must be refused, or give the right state. Returns the latest revision; null if that is refused.</summary>
    private async Task<long?> CheckAllAsync()
    {
        var finder = new MomentFinder(new BackupDisk(directory.Path), await ReadAsync(directory.Path), static _ => { });
        long? found = null;
        foreach (var (target, wanted) in new[] { (new RestoreTarget(4), 4), (At(5.5), 6), (RestoreTarget.Latest, (long?)null) })
        {
            try
            {
                var point = finder.Find(target);
                found = point.Moment.Revision;
                Assert.Equal(wanted ?? found, found);
                var built = await BuildAsync(directory.Path, point);
                Assert.Equal(await SampleBackup.ReadAsync(chain.States[found.Value]), await SampleBackup.ReadAsync(built));
            }
            catch (Exception refusal) when (refusal is BackupException or UnrestorableException)
            {
                found = null;
            }
        }

        return found;
    }
}
