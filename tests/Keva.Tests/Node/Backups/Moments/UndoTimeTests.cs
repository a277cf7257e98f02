using System.Globalization;
using System.Text;
using Keva.Node.Backups.Moments;
using Keva.Node.Backups.Transfer;
using Keva.Store.Commands;
using Keva.Tests.Journal.Support;
using static Keva.Tests.Node.Backups.Moments.SampleChain;

namespace Keva.Tests.Node.Backups.Moments;

/// <summary>Two nodes save the same writes, at different moments. Both begin with a backup in which the key has the value 0.</summary>
public sealed class UndoTimeTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();
    private readonly SampleChain first;
    private readonly SampleChain second;

    public UndoTimeTests()
    {
        first = new SampleChain(directory.Path) { HasProofs = true };
        second = new SampleChain(directory.Path, "host2", chain: 2) { HasProofs = true, Now = Start.AddMilliseconds(300) };
        Write(Set("price", "0"));
        Write(Set("other", ""));
        first.BackUp();
        second.BackUp();
    }

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Each_time_of_a_history_gives_the_value_beside_it(int seed)
    {
        var random = new Random(seed);
        for (var step = 1; step <= 40; step++)
        {
            for (var writes = random.Next(5); writes > 0; writes--)
            {
                Write(random.Next(4) switch
                {
                    0 => Set("other", ""),
                    1 => TransactionStep.Delete(Bytes("price")),
                    _ => Set("price", first.Revision.ToString(CultureInfo.InvariantCulture)),
                });
            }

            var node = step % 2 == 0 ? first : second;
            node.Save();
            if (step % 13 == 0)
            {
                node.BackUp();
            }
        }

        var history = await ReadHistoryAsync();

        Assert.True(history.Count > 20);
        foreach (var value in history)
        {
            var typed = RestoreTarget.Parse(MarkedTime.TextOf(value.Time), default, zone: null);
            var expected = value.IsFromBackup ? 2 : value.Moment.Revision;
            Assert.Equal(expected, (await FindAsync(typed)).Moment.Revision);
            Assert.Equal(expected, (await SampleChain.FindAsync(directory.Path, typed)).Moment.Revision);
        }
    }

    [Theory]
    [InlineData(-100)]
    [InlineData(-3)]
    [InlineData(100)]
    public async Task Each_time_of_a_history_gives_its_value_although_the_clock_has_jumped(int seconds)
    {
        for (var step = 1; step <= 30; step++)
        {
            first.Now += TimeSpan.FromSeconds(step switch { 17 => seconds, 22 => -seconds, _ => 0 });
            first.Run(Set("price", step.ToString(CultureInfo.InvariantCulture)));
            first.Save();
            if (step % 5 == 0)
            {
                first.BackUp();
            }
        }

        foreach (var value in (await ReadHistoryAsync()).Where(value => !value.IsFromBackup))
        {
            Assert.Equal(value.Moment.Revision, (await FindAsync(new RestoreTarget(Time: value.Time))).Moment.Revision);
        }
    }

    [Theory]
    [InlineData(2.4)]
    [InlineData(3.1)]
    public async Task Another_time_close_to_a_change_is_refused_with_the_revisions_to_choose_from(double seconds)
    {
        Save(times: 2);
        Write(Set("price", "1"));
        Write(Set("other", ""));
        Write(TransactionStep.Delete(Bytes("price")));
        Save(times: 3);

        var refusal = await Assert.ThrowsAsync<UnrestorableException>(() => FindAsync(At(seconds)));

        Assert.Equal([2, 3, 5], refusal.Alternatives.Select(offer => offer.Target.Revision));
        Assert.Equal(2, (await FindAsync(At(2))).Moment.Revision);
        Assert.Equal(5, (await FindAsync(At(3.31))).Moment.Revision);
    }

    [Theory]
    [InlineData(TimeSpan.TicksPerMicrosecond)]
    [InlineData(TimeSpan.TicksPerMillisecond)]
    public async Task A_printed_time_that_has_lost_digits_gives_no_later_value(long precision)
    {
        Save(times: 1);
        Write(Set("price", "good"));
        Write(TransactionStep.Delete(Bytes("price")));
        Save(times: 3);
        var good = (await ReadHistoryAsync()).Single(value => Encoding.UTF8.GetString(value.Value) == "good").Time;

        var refusal = await Assert.ThrowsAsync<UnrestorableException>(
            () => FindAsync(new RestoreTarget(Time: good.AddTicks(-(good.Ticks % precision)))));

        Assert.Contains(3, refusal.Alternatives.Select(offer => offer.Target.Revision));
    }

    [Fact]
    public async Task Only_a_change_of_the_undone_keys_makes_a_time_too_close()
    {
        Save(times: 2);
        Write(Set("prices/b", "1"));
        Save(times: 2);

        Assert.Equal(2, (await FindAsync(At(2.5))).Moment.Revision);
        await Assert.ThrowsAsync<UnrestorableException>(() => FindAsync(At(2.5), isOneKey: false));
    }

    [Fact]
    public async Task Without_the_files_that_printed_a_time_an_undo_gives_no_later_value()
    {
        Save(times: 1);
        Write(Set("price", "good"));
        Write(Set("price", "bad"));
        Save(times: 3);
        var good = MarkedTime.Of(Start.AddSeconds(2.6), revision: 3);

        var refusal = await Assert.ThrowsAsync<UnrestorableException>(() => FindAsync(new RestoreTarget(Time: good)));

        Assert.Equal([3, 4], refusal.Alternatives.Select(offer => offer.Target.Revision));
    }

    [Fact]
    public async Task A_moment_with_more_revisions_than_marks_still_gives_the_printed_value()
    {
        Write(Set("price", "good"));
        Write(Set("price", "bad"));
        for (var write = 0; write < 9_500; write++)
        {
            first.Run(Set("other", ""));
        }

        first.Save();
        var good = (await ReadHistoryAsync()).Single(value => Encoding.UTF8.GetString(value.Value) == "good");

        Assert.Equal(3, (await FindAsync(new RestoreTarget(Time: good.Time))).Moment.Revision);
    }

    [Fact]
    public async Task A_time_that_fits_several_revisions_is_taken_if_they_all_give_the_same_undo()
    {
        for (var write = 0; write < 9_500; write++)
        {
            first.Run(Set("other", write.ToString(CultureInfo.InvariantCulture)));
        }

        first.Save();
        var other = await new KeyPast(new BackupDisk(directory.Path), await ReadAsync(directory.Path), Bytes("other"), static _ => { })
            .ReadAsync(default).SingleAsync(value => Encoding.UTF8.GetString(value.Value) == "7");

        Assert.Equal(other.Moment.Revision, (await FindAsync(new RestoreTarget(Time: other.Time))).Moment.Revision);
    }

    [Fact]
    public async Task A_printed_time_gives_its_value_although_a_backup_lies_within_its_moment()
    {
        first.Run(Set("price", "good"));
        var good = first.Revision;
        first.Run(Set("price", "bad"));
        first.BackUpWithinMoment();

        // One of these revisions has the same mark as the good one.
        for (var write = 0; write < 9_500; write++)
        {
            first.Run(Set("other", ""));
        }

        first.Save();
        var printed = (await ReadHistoryAsync()).Single(value => value.Moment.Revision == good);

        Assert.Equal(good, (await FindAsync(new RestoreTarget(Time: printed.Time))).Moment.Revision);
    }

    [Fact]
    public void A_jump_of_the_revisions_within_a_moment_gives_only_a_few_candidates()
    {
        const long Jumped = 1_800_000_000_000_007;
        var time = MarkedTime.Of(DateTimeOffset.UnixEpoch, Jumped);

        Assert.Equal([7, 9007, Jumped], MarkedTime.SampleOf(time, after: 0, upTo: Jumped + 1, lowest: 2).Order());
    }

    [Fact]
    public void A_time_that_has_lost_digits_names_no_revision()
    {
        for (var revision = 0L; revision < 20_000; revision++)
        {
            var time = MarkedTime.Of(Start, revision);

            Assert.Equal(Start, MarkedTime.WithoutMark(time));
            Assert.Equal([revision], MarkedTime.RevisionsOf(time, after: revision - 100, upTo: revision + 100));
            Assert.True(MarkedTime.HasMark(time));
            Assert.False(MarkedTime.HasMark(time.AddTicks(-(time.Ticks % TimeSpan.TicksPerMicrosecond))));
        }
    }

    private static RestoreTarget At(double seconds) => new(Time: Start.AddMilliseconds(Math.Round(1000 * seconds)));

    private void Write(TransactionStep step)
    {
        first.Run(step);
        second.Run(step);
    }

    private void Save(int times)
    {
        for (var moment = 0; moment < times; moment++)
        {
            first.Save();
            second.Save();
        }
    }

    private async Task<List<PastValue>> ReadHistoryAsync() =>
        await new KeyPast(new BackupDisk(directory.Path), await ReadAsync(directory.Path), Bytes("price"), static _ => { })
            .ReadAsync(default).ToListAsync();

    private async Task<RestorePoint> FindAsync(RestoreTarget target, bool isOneKey = true) =>
        new MomentFinder(new BackupDisk(directory.Path), await ReadAsync(directory.Path), static _ => { })
        {
            UndoneKeys = new(Bytes("price"), isOneKey),
        }.Find(target);
}
