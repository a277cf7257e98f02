using Keva.Client;
using Keva.Simulator.Applications;
using Keva.Simulator.Applications.Wire;
using Keva.Simulator.Tests.Scripting;

namespace Keva.Simulator.Tests.Stories;

public sealed class MirrorStories
{
    private const string Prefix = "prices/";
    private const string Tea = Prefix + "tea";

    [Fact]
    public void A_caller_reads_its_own_write_and_older_snapshots_stay_as_they_were() => ApplicationStory.Run(static world =>
    {
        var (app, mirror) = StartWithOldPrice(world);
        var (before, token) = (mirror.Snapshot, mirror.GetChangeToken());

        SetAndWait(app, mirror, "other", "1");
        Assert.False(token.HasChanged);

        Assert.Equal("new", SetAndWait(app, mirror, Tea, "new").Get(Tea)?.Text);
        Assert.Equal(("old", true), (before.Get(Tea)?.Text, token.HasChanged));
    });

    [Fact]
    public void A_mirror_says_that_it_has_stopped_with_its_client() => ApplicationStory.Run(static world =>
    {
        var (app, mirror) = StartWithOldPrice(world);

        app.Stop();
        world.Wait(6);

        Assert.NotNull(mirror.Error);
    });

    [Fact]
    public void A_wait_for_the_revision_of_another_key_ends_soon_on_any_layout() =>
        ApplicationStory.Run(static world => AssertShortWaits(world));

    [Fact]
    public void A_wait_for_the_revision_of_another_key_ends_soon_if_mirrors_share_a_merge() => ApplicationStory.Run(static world =>
    {
        StartWithOldPrice(world);
        AssertShortWaits(world);
    });

    [Fact]
    public void A_mirror_serves_through_an_outage_and_catches_up() => ApplicationStory.Run(static world =>
    {
        var (app, mirror) = StartWithOldPrice(world);

        world.CrashAllWhile(() =>
        {
            Assert.True(Assert.Throws<KevaException>(() => app.Call(() => mirror.WaitForRevisionAsync(long.MaxValue))).IsTransient);
            world.Wait(10);
            Assert.Equal(("old", KevaException.NoAnswer), (mirror.Snapshot.Get(Tea)?.Text, mirror.Error?.Code));
        });

        Assert.Equal("new", SetAndWait(app, mirror, Tea, "new").Get(Tea)?.Text);
        Assert.Null(mirror.Error);
    });

    [Fact]
    public void An_idle_cluster_counts_as_contact_but_a_node_without_a_majority_does_not() => ApplicationStory.Run(static world =>
    {
        var (app, mirror) = StartWithOldPrice(world);
        world.Wait(40);
        Assert.InRange((app.Clock.GetUtcNow() - mirror.LastContact).TotalSeconds, 0, 11);

        world.Operator.WhileDown(world.Cluster.Machines.Skip(1), () =>
        {
            world.Wait(40);
            Assert.InRange((app.Clock.GetUtcNow() - mirror.LastContact).TotalSeconds, 30, 51);
        });
    });

    [Fact]
    public void A_mirror_forgets_what_a_restore_has_lost() => ApplicationStory.Run(static world =>
    {
        var (app, mirror) = StartWithOldPrice(world);

        world.Operator.BackUpAndRestore(() => SetAndWait(app, mirror, Prefix + "lost", "1"));

        Assert.Equal(Tea, Assert.Single(SetAndWait(app, mirror, "other", "1").Entries).Key);
    });

    [Fact]
    public void A_mirror_lists_again_if_another_cluster_with_a_higher_revision_takes_the_address() => ApplicationStory.Run(static world =>
    {
        var (_, mirror) = StartWithOldPrice(world);
        var other = world.StartOtherCluster();
        var revision = mirror.Snapshot.Revision;
        world.Addresses.AtAdvertised = _ => AddressBook.NodeOf(other);
        var stranger = world.Start();
        while (stranger.Call(() => stranger.Client.SetAsync("other", "1")) <= revision)
        {
            // The other cluster must be able to accept the watch.
        }

        world.CrashAllWhile(() =>
        {
            world.Wait(10);
            Assert.Empty(mirror.Snapshot.Entries);
        });
    });

    [Fact]
    public void A_mirror_that_outgrows_its_limit_keeps_its_snapshot_until_the_keys_fit_again() => ApplicationStory.Run(static world =>
    {
        var small = new KevaMirrorOptions { MaxBytes = 1000 };
        var (app, mirror) = StartWithOldPrice(world, small);

        Assert.Equal(KevaMirror.TooLarge, Assert.Throws<KevaException>(() => SetAndWait(app, mirror, Tea, new string('x', 1000))).Code);
        Assert.Equal(KevaMirror.TooLarge, Assert.Throws<KevaException>(() => app.Call(() => app.Client.MirrorAsync(Prefix, small))).Code);
        Assert.Equal("old", mirror.Snapshot.Get(Tea)?.Text);

        app.Call(() => app.Client.SetAsync(Tea, "new"));
        world.Wait(2);
        Assert.Equal(("new", null), (mirror.Snapshot.Get(Tea)?.Text, mirror.Error));
    });

    [Fact]
    public void A_wait_ends_with_its_token_or_with_the_client_and_leaves_nothing_behind() => ApplicationStory.Run(static world =>
    {
        var (app, mirror) = StartWithOldPrice(world);
        var cancelled = app.Begin(() => mirror.WaitForRevisionAsync(long.MaxValue, app.Stopping));
        var endless = app.Begin(() => mirror.WaitForRevisionAsync(long.MaxValue));
        world.Wait(5);

        app.Stop();
        world.Wait(6);

        Assert.True(cancelled.IsCanceled);
        Assert.IsType<ObjectDisposedException>(endless.Exception?.InnerException);
        Assert.Equal((0, 0), (app.Link.Open.Count, app.Clock.Timers));
    });

    private static void AssertShortWaits(ApplicationWorld world)
    {
        var (app, mirror) = StartWithOldPrice(world);
        Assert.InRange(world.Time(() => SetAndWait(app, mirror, "other", "1")), 0, 0.5);
        foreach (var spread in new[] { "other", Prefix })
        {
            world.Operator.Spread(spread);
            world.Wait(20);

            // A watch of several groups catches up with idle groups every two seconds.
            for (var i = 0; i < 5; i++)
            {
                Assert.InRange(world.Time(() => SetAndWait(app, mirror, "other", "1")), 0, 4);
            }
        }
    }

    private static (Instance App, KevaMirror Mirror) StartWithOldPrice(ApplicationWorld world, KevaMirrorOptions? options = null)
    {
        var app = world.Start();
        app.Call(() => app.Client.SetAsync(Tea, "old"));
        return (app, app.Call(() => app.Client.MirrorAsync(Prefix, options)));
    }

    private static KevaSnapshot SetAndWait(Instance app, KevaMirror mirror, string key, string value) =>
        app.Call(async () => await mirror.WaitForRevisionAsync(await app.Client.SetAsync(key, value)));
}
