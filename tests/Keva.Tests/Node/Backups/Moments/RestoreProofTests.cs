using Keva.Node.Backups.Changes;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Moments;
using Keva.Node.Backups.Schedule;
using Keva.Node.Backups.Transfer;
using Keva.Tests.Journal.Support;
using static Keva.Tests.Node.Backups.Moments.SampleChain;

namespace Keva.Tests.Node.Backups.Moments;

/// <summary>A restore to a time needs a proof. Each chain begins at revision 0, and gets one revision in each second.</summary>
public sealed class RestoreProofTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();
    private ulong chains;

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task A_time_within_a_stall_is_refused_with_the_moments_around_it()
    {
        var chain = Begin().Work(5);
        chain.Now += TimeSpan.FromSeconds(25);
        chain.Work(5);

        Assert.Equal(5, await RevisionAtAsync(6.9));
        Assert.Equal([5, 6], await OffersAsync(At(20)));
        var span = Assert.Single(new MomentFinder(new BackupDisk(directory.Path), await ReadAsync(directory.Path), _ => { }).ListSpans());
        Assert.Equal([(Start.AddSeconds(7), Start.AddSeconds(31))], span.Gaps);
    }

    [Fact]
    public async Task A_time_within_an_idle_stretch_is_restored_without_a_warning()
    {
        var chain = Begin().Work(5);
        chain.CurrentUntil = chain.Now += TimeSpan.FromHours(1);
        chain.Work(1);

        var point = await FindAsync(directory.Path, At(1800));

        Assert.Equal((5, 0), (point.Moment.Revision, point.Warnings.Count));
    }

    [Fact]
    public async Task The_span_of_an_idle_chain_does_not_end_before_its_backup()
    {
        var chain = Begin();
        chain.Now -= TimeSpan.FromSeconds(1.01);
        chain.Save();

        var span = Assert.Single(new MomentFinder(new BackupDisk(directory.Path), await ReadAsync(directory.Path), _ => { }).ListSpans());
        Assert.Equal(span.From, span.To);
    }

    [Theory]
    [InlineData(-1.01, false)]
    [InlineData(-30, true)]
    [InlineData(0, false)]
    [InlineData(7200, true)]
    public async Task A_refusal_blames_a_node_only_for_a_gap_or_a_jump_of_its_clock(double secondsUntilMoment, bool isBlamed)
    {
        var chain = Begin();
        chain.Now += TimeSpan.FromSeconds(secondsUntilMoment);
        chain.Save();

        var refusal = await Assert.ThrowsAsync<UnrestorableException>(() => FindAsync(directory.Path, At(3600)));

        Assert.Equal(isBlamed, refusal.Message.Contains("host1 could not save", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Another_node_covers_a_stall()
    {
        var stalled = Begin().Work(5);
        Enumerable.Range(0, 24).ToList().ForEach(_ => stalled.Run(Set("a", "")).Now += TimeSpan.FromSeconds(1));
        stalled.Work(1);
        Begin("host2").Work(30);

        Assert.Equal(20, await RevisionAtAsync(20.5));
    }

    [Fact]
    public async Task The_files_of_the_last_release_restore_a_silent_stretch_and_say_that_they_cannot_explain_it()
    {
        var chain = new SampleChain(directory.Path);
        chain.BackUp();
        chain.Work(5).Now += TimeSpan.FromSeconds(25);
        chain.Work(1);

        var point = await FindAsync(directory.Path, At(20));

        Assert.Equal(5, point.Moment.Revision);
        Assert.Matches("15 s older .* idle", Assert.Single(point.Warnings));
    }

    [Fact]
    public async Task After_a_rollback_each_time_has_its_own_history_and_the_user_chooses_the_latest()
    {
        Begin().Work(20, "abandoned");
        Begin(at: 60).Work(5, "new");

        Assert.Equal((10, 3), (await RevisionAtAsync(10.5), await RevisionAtAsync(63.5)));
        Assert.Equal([20, 5], await OffersAsync(RestoreTarget.Latest));
        Assert.Equal([3, 3], await OffersAsync(new RestoreTarget(3)));
    }

    [Theory]
    [InlineData(20, 0)]
    [InlineData(3600, 0)]
    [InlineData(20, 60)]
    [InlineData(3600, 60)]
    public async Task A_clock_that_was_set_back_is_no_rollback_and_hides_none(int setBack, int rolledBackAfter)
    {
        var chain = Begin().Work(5);
        chain.Now -= TimeSpan.FromSeconds(setBack);
        chain.Work(10);
        var other = new SampleChain(directory.Path, "host2", chain: 9) { HasProofs = true, Now = Start.AddSeconds(rolledBackAfter) };
        other.Work(10).BackUp();
        other.Work(2);

        List<long> latest = rolledBackAfter > 0
            ? await OffersAsync(RestoreTarget.Latest)
            : [(await FindAsync(directory.Path, RestoreTarget.Latest)).Moment.Revision];

        Assert.Equal(rolledBackAfter > 0 ? [15, 12] : [15], latest);
    }

    [Fact]
    public async Task Chains_of_one_term_have_one_history_however_far_their_clocks_are_apart()
    {
        Begin(term: 1).Work(6);
        Begin("host2", at: 3600, term: 1).Work(5);
        Assert.Equal(6, (await FindAsync(directory.Path, RestoreTarget.Latest)).Moment.Revision);

        Begin("host3", at: 7200, term: 2).Work(2);
        Assert.Equal([6, 2], await OffersAsync(RestoreTarget.Latest));
    }

    /// <summary>The number and the time are those of the backup in which host2 has the term of host3.</summary>
    [Theory]
    [InlineData(1, 0, true)]
    [InlineData(3, 0, false)]
    [InlineData(1, 3000, false)]
    public async Task A_fast_clock_is_no_rollback_if_another_node_has_saved_the_terms_in_order(int number, int at, bool isProven)
    {
        BackUpOnce("host2", number, at, term: 1, revision: 8);
        BackUpOnce("host2", number: 2, at: 20, term: 2, revision: 8);
        BackUpOnce("host1", number: 1, at: 30, term: 2, revision: 9);
        BackUpOnce("host3", number: 1, at: 3600, term: 1, revision: 8);

        if (isProven)
        {
            Assert.Equal(9, (await FindAsync(directory.Path, RestoreTarget.Latest)).Moment.Revision);
        }
        else
        {
            Assert.Equal([9, 8], await OffersAsync(RestoreTarget.Latest));
        }
    }

    [Fact]
    public async Task A_node_with_a_slow_clock_makes_a_time_ambiguous_but_no_revision()
    {
        Begin().Work(40);
        Begin("host2", at: -20).Work(40);

        Assert.Equal([10, 30], (await OffersAsync(At(10.5))).Order());
        Assert.Equal(40, (await FindAsync(directory.Path, RestoreTarget.Latest)).Moment.Revision);
        Assert.Equal(7, (await FindAsync(directory.Path, new RestoreTarget(7))).Moment.Revision);
    }

    [Theory]
    [InlineData(2.5, 2)]
    [InlineData(10.5, 10)]
    [InlineData(19.5, 19)]
    public async Task A_clock_that_is_a_second_slow_adds_no_later_write(double seconds, long revision)
    {
        Begin().Work(20);
        Begin("host2", at: -1).Work(20);
        Begin("host3").Work(20);

        Assert.Equal(revision, await RevisionAtAsync(seconds));
    }

    [Fact]
    public async Task A_clock_that_was_far_ahead_when_its_node_failed_takes_no_write_away()
    {
        Begin(term: 1).Work(40);
        Begin("host2", at: 20, term: 1).Work(10);

        Assert.Equal(30, await RevisionAtAsync(30.5));
    }

    [Theory]
    [InlineData(4)]
    [InlineData(8)]
    [InlineData(30)]
    public async Task A_time_is_ambiguous_if_a_fast_clocks_files_end_there_and_the_right_clocks_files_have_just_begun(int ahead)
    {
        Begin("host2", at: ahead, term: 1).Work(39 - ahead);
        var right = new SampleChain(directory.Path, chain: 9) { HasProofs = true, Term = 1 };
        right.Work(37).BackUp();
        right.Work(2);

        Assert.Equal([39 - ahead, 39], (await OffersAsync(At(40.3))).Order());
    }

    [Fact]
    public async Task A_clock_that_jumps_ahead_briefly_hides_no_later_moment()
    {
        var chain = Begin().Work(5);
        chain.Now += TimeSpan.FromHours(1);
        chain.Work(2).Now -= TimeSpan.FromHours(1);
        chain.CurrentUntil = chain.Now + TimeSpan.FromHours(1);
        chain.Work(20);

        Assert.Equal(15, await RevisionAtAsync(15.5));
    }

    [Fact]
    public async Task A_time_is_ambiguous_if_the_clock_was_set_back_and_the_files_end_before_it_came_again()
    {
        var chain = Begin().Work(20);
        chain.Now -= TimeSpan.FromSeconds(15);
        chain.Work(2);

        Assert.Equal([15], await OffersAsync(At(15.5)));
        Assert.Equal(22, (await FindAsync(directory.Path, RestoreTarget.Latest)).Moment.Revision);
    }

    [Fact]
    public async Task A_time_is_ambiguous_if_the_clock_was_set_back_during_a_stall()
    {
        var chain = Begin().Work(5);
        chain.Now += TimeSpan.FromSeconds(7);
        chain.Work(1);
        chain.Now = Start.AddSeconds(5);
        chain.Save().Save().Save().Work(5);

        Assert.Equal([5, 6], await OffersAsync(At(6.5)));
    }

    [Fact]
    public async Task A_clock_that_was_set_back_after_a_stall_does_not_outvote_a_node_that_has_the_time()
    {
        Begin("host2").Work(3).Save().Save().Save();
        var chain = Begin().Work(3);
        chain.Now += TimeSpan.FromSeconds(4);
        chain.Work(5).Now = Start.AddSeconds(2);
        chain.Work(15);

        Assert.Equal([3, 12], (await OffersAsync(At(6.5))).Order());
    }

    [Fact]
    public void A_step_back_of_the_clock_shows_in_the_moments_even_after_a_longer_stall()
    {
        var clock = new SteppedClock();
        var keeper = new MomentKeeper(clock);
        var first = keeper.OnReached(1, TimeSpan.Zero)!;
        clock.Pass(TimeSpan.FromSeconds(9), step: TimeSpan.FromSeconds(-8));

        var times = new[] { keeper.OnReached(2, TimeSpan.Zero)!, keeper.OnReached(2, TimeSpan.Zero)! }.Select(one => one.Time - first.Time);

        Assert.Equal([TimeSpan.FromSeconds(9), TimeSpan.FromSeconds(1)], times);
    }

    [Theory]
    [InlineData(11)]
    [InlineData(20)]
    public async Task A_time_that_a_clock_has_shown_twice_is_ambiguous(int setBackAt)
    {
        var chain = Begin().Work(setBackAt);
        chain.Now = Start.AddSeconds(3);
        chain.Work(30);

        Assert.Equal([10, setBackAt + 7], await OffersAsync(At(10.5)));
    }

    [Fact]
    public async Task Only_the_last_revision_of_the_files_may_lack_renewals_and_says_so()
    {
        Begin().Work(5);

        Assert.Empty((await FindAsync(directory.Path, new RestoreTarget(4))).Warnings);
        Assert.Equal([MomentFinder.EndsWithRevision], (await FindAsync(directory.Path, new RestoreTarget(5))).Warnings);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public async Task Without_changes_two_backups_of_one_revision_prove_the_time_between_them_only_in_one_term(ulong term, bool isRefused)
    {
        new SampleChain(directory.Path) { Term = 1 }.Run(Set("a", "1")).BackUp();
        new SampleChain(directory.Path, chain: 2) { Term = term, Now = Start.AddSeconds(20) }.Run(Set("a", "1")).BackUp();

        var refusal = await Record.ExceptionAsync(() => FindAsync(directory.Path, new RestoreTarget(Time: Start.AddSeconds(10))));

        Assert.Equal(isRefused ? typeof(UnrestorableException) : null, refusal?.GetType());
    }

    [Fact]
    public async Task The_latest_state_names_a_newer_partial_backup()
    {
        var chain = Begin().Work(2);
        var partial = chain.Run(Set("b", "1")).BackUp(new BackupSpace("shop/", 1, 0, 0, IsMissing: true));

        var point = await FindAsync(directory.Path, RestoreTarget.Latest);

        Assert.Equal(2, point.Moment.Revision);
        Assert.Contains(point.Warnings, warning => warning.Contains(partial, StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_latest_state_names_a_finished_file_that_was_cut_between_two_frames()
    {
        var cut = Begin().Work(2).FinishFile();

        var point = await FindAsync(directory.Path, RestoreTarget.Latest);

        Assert.Contains(Path.GetFileName(cut), Assert.Single(point.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void An_idle_cluster_gets_no_moment_and_the_next_one_proves_the_idle_time()
    {
        var clock = new ManualTime();
        var keeper = new MomentKeeper(clock);
        Assert.NotNull(keeper.OnReached(1, TimeSpan.Zero));
        clock.Skip(TimeSpan.FromMinutes(5));
        var idleUntil = clock.GetUtcNow();
        Assert.Null(keeper.OnReached(1, TimeSpan.Zero));
        clock.Skip(TimeSpan.FromMinutes(5));

        Assert.Equal(idleUntil, keeper.OnReached(2, TimeSpan.Zero)!.PreviousUntil!.Value, TimeSpan.FromSeconds(10));
        Assert.NotNull(keeper.SinceGap);
    }

    private static RestoreTarget At(double seconds) => new(Time: Start.AddSeconds(seconds));

    private SampleChain Begin(string node = "host1", int at = 0, ulong? term = null)
    {
        var chain = new SampleChain(directory.Path, node, chain: ++chains) { HasProofs = true, Now = Start.AddSeconds(at), Term = term };
        chain.BackUp();
        return chain;
    }

    private void BackUpOnce(string node, int number, int at, ulong term, int revision)
    {
        var chain = new SampleChain(directory.Path, node, chain: ++chains) { HasProofs = true, Now = Start.AddSeconds(at), Term = term };
        for (var written = 0; written < revision; written++)
        {
            chain.Run(Set("a", ""));
        }

        var name = new BackupName($"{node}-00aa", number, chain.Now, BackupName.Complete);
        File.Move(chain.BackUp(), Path.Combine(directory.Path, name.ToString()));
    }

    private async Task<long> RevisionAtAsync(double seconds) => (await FindAsync(directory.Path, At(seconds))).Moment.Revision;

    /// <summary>The target must be refused. Returns the revisions that the offered commands restore.</summary>
    private async Task<List<long>> OffersAsync(RestoreTarget target)
    {
        var refusal = await Assert.ThrowsAsync<UnrestorableException>(() => FindAsync(directory.Path, target));
        var points = await Task.WhenAll(refusal.Alternatives.Select(offer => FindAsync(directory.Path, offer.Target)));
        return [.. points.Select(point => point.Moment.Revision)];
    }

    private sealed class SteppedClock : TimeProvider
    {
        private TimeSpan elapsed;
        private DateTimeOffset now = Start;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public void Pass(TimeSpan time, TimeSpan step) => (elapsed, now) = (elapsed + time, now + time + step);

        public override long GetTimestamp() => elapsed.Ticks;

        public override DateTimeOffset GetUtcNow() => now;
    }
}
