using Keva.Raft;
using Keva.Raft.Progress;
using Keva.Tests.Raft.Harness;

namespace Keva.Tests.Raft.Progress;

public sealed class PeerProgressTests
{
    private readonly PeerProgress progress = new(new LogIndex(11), ServerUnderTest.Options with { MaxInflightAppends = 2 });

    [Fact]
    public void Progress_starts_in_the_probe_state_with_one_message_in_flight()
    {
        Assert.Equal((ReplicationState.Probe, false), (progress.State, progress.IsPaused));

        progress.OnSent(new LogIndex(12), 1);
        Assert.True(progress.IsPaused);
        Assert.Equal(11, progress.NextIndex.Value);
    }

    [Fact]
    public void An_answered_heartbeat_lets_a_probe_be_sent_again()
    {
        progress.OnSent(new LogIndex(12), 1);
        progress.OnHeartbeatAnswered();

        Assert.False(progress.IsPaused);
    }

    [Fact]
    public void An_accepted_probe_switches_to_the_replicate_state()
    {
        progress.OnSent(new LogIndex(10), 0);

        Assert.True(progress.OnAccepted(new LogIndex(10)));
        Assert.Equal((ReplicationState.Replicate, 10, 11), (progress.State, progress.MatchIndex.Value, progress.NextIndex.Value));
    }

    [Fact]
    public void Replication_pauses_on_a_full_window_and_resumes_on_an_acknowledgement()
    {
        progress.OnAccepted(new LogIndex(10));
        progress.OnSent(new LogIndex(11), 1);
        progress.OnSent(new LogIndex(12), 1);
        Assert.True(progress.IsPaused);
        Assert.Equal(13, progress.NextIndex.Value);

        progress.OnAccepted(new LogIndex(11));
        Assert.False(progress.IsPaused);
        Assert.Equal(13, progress.NextIndex.Value);
    }

    [Fact]
    public void A_rejected_probe_lowers_the_next_index_but_keeps_it_above_the_match_index()
    {
        Assert.True(progress.OnRejected(new LogIndex(10), new LogIndex(5)));
        Assert.Equal(5, progress.NextIndex.Value);

        progress.OnAccepted(new LogIndex(4));
        progress.BecomeProbe();
        Assert.True(progress.OnRejected(new LogIndex(4), new LogIndex(1)));
        Assert.Equal(5, progress.NextIndex.Value);
    }

    [Fact]
    public void A_rejected_probe_lowers_the_next_index_by_at_least_one()
    {
        progress.OnRejected(new LogIndex(10), new LogIndex(99));

        Assert.Equal(10, progress.NextIndex.Value);
    }

    [Fact]
    public void A_rejection_of_a_stale_probe_is_ignored()
    {
        Assert.False(progress.OnRejected(new LogIndex(8), new LogIndex(3)));
        Assert.Equal(11, progress.NextIndex.Value);
    }

    [Fact]
    public void A_rejection_in_the_replicate_state_switches_back_to_probing()
    {
        progress.OnAccepted(new LogIndex(10));
        progress.OnSent(new LogIndex(11), 1);
        progress.OnSent(new LogIndex(12), 1);

        Assert.True(progress.OnRejected(new LogIndex(11), new LogIndex(11)));
        Assert.Equal((ReplicationState.Probe, 11), (progress.State, progress.NextIndex.Value));
    }

    [Fact]
    public void A_rejection_below_the_match_index_is_ignored()
    {
        progress.OnAccepted(new LogIndex(10));

        Assert.False(progress.OnRejected(new LogIndex(9), new LogIndex(3)));
        Assert.Equal(ReplicationState.Replicate, progress.State);
    }

    [Fact]
    public void Replication_pauses_during_a_snapshot_transfer()
    {
        progress.BecomeSnapshot();
        Assert.True(progress.IsPaused);
        Assert.False(progress.OnRejected(new LogIndex(10), new LogIndex(3)));

        progress.OnSnapshotInstalled(new LogIndex(20));
        Assert.Equal(
            (ReplicationState.Probe, 20, 21, false),
            (progress.State, progress.MatchIndex.Value, progress.NextIndex.Value, progress.IsPaused));
    }

    [Fact]
    public void The_match_index_never_decreases()
    {
        progress.OnAccepted(new LogIndex(20));
        Assert.False(progress.OnAccepted(new LogIndex(15)));
        progress.BecomeSnapshot();
        progress.OnSnapshotInstalled(new LogIndex(12));

        Assert.Equal((20, 21), (progress.MatchIndex.Value, progress.NextIndex.Value));
    }

    [Fact]
    public void A_window_counts_messages_and_bytes()
    {
        var window = new InflightWindow(3, 100);
        Assert.True(window.IsEmpty);
        window.Add(new LogIndex(1), 60);
        Assert.False(window.IsFull);
        window.Add(new LogIndex(2), 60);
        Assert.True(window.IsFull);

        window.Free(new LogIndex(1));
        Assert.False(window.IsFull);
        window.Add(new LogIndex(3), 1);
        window.Add(new LogIndex(4), 1);
        Assert.True(window.IsFull);

        window.Free(new LogIndex(3));
        Assert.False(window.IsFull || window.IsEmpty);
        window.Clear();
        Assert.True(window.IsEmpty);
    }
}
