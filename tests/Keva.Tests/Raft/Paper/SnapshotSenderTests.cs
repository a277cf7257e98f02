using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Messages;
using Keva.Raft.Progress;
using Keva.Tests.Raft.Harness;

namespace Keva.Tests.Raft.Paper;

/// <summary>Chapter 5 on the leader's side: when a snapshot is sent, chunk by chunk, and what happens to the log meanwhile.</summary>
public sealed class SnapshotSenderTests
{
    private static readonly EntryId Snapshot = new(new LogIndex(5), new Term(1));

    [Fact]
    public void A_follower_that_needs_trimmed_entries_gets_the_first_snapshot_chunk()
    {
        var leader = Snapshots.LeaderWithTrimmedLog();

        var chunk = leader.SingleSent<InstallSnapshotRequest>(to: 2);
        Assert.Equal((Snapshot, 0, false), (chunk.Snapshot, chunk.ChunkNumber, chunk.IsLast));
        Assert.Equal(ReplicationState.Snapshot, leader.Core.Followers.First().State);
    }

    [Fact]
    public void The_next_chunk_is_sent_when_the_previous_chunk_is_acknowledged()
    {
        var leader = Snapshots.LeaderWithTrimmedLog();
        leader.Forget();
        Answer(leader, next: 1);

        Assert.Equal(1, leader.SingleSent<InstallSnapshotRequest>(to: 2).ChunkNumber);
    }

    [Fact]
    public void A_follower_that_gets_a_snapshot_gets_no_entries()
    {
        var leader = Snapshots.LeaderWithTrimmedLog();
        leader.Propose("e");

        Assert.Empty(leader.SentOf<AppendEntriesRequest>(to: 2));
        Assert.NotEmpty(leader.SentOf<AppendEntriesRequest>(to: 3));
    }

    [Fact]
    public void Heartbeats_continue_during_a_snapshot_transfer()
    {
        var leader = Snapshots.LeaderWithTrimmedLog();
        leader.Forget().Tick(2);

        Assert.NotEmpty(leader.SentOf<HeartbeatRequest>(to: 2));
    }

    [Fact]
    public void Replication_resumes_after_the_installed_snapshot()
    {
        var leader = Snapshots.LeaderWithTrimmedLog();
        leader.Forget();
        Answer(leader, next: 0, installed: true);

        var append = leader.SingleSent<AppendEntriesRequest>(to: 2);
        Assert.Equal(Snapshot, append.Previous);
        Assert.Equal("2:-", ServerUnderTest.TextOf(append.Entries.Entries.ToArray()));
    }

    [Fact]
    public void An_installed_snapshot_counts_for_the_commitment_of_entries()
    {
        var leader = Snapshots.LeaderWithTrimmedLog();
        Answer(leader, next: 0, installed: true);

        Assert.Equal(new LogIndex(5), leader.Core.Followers.First().MatchIndex);
    }

    [Fact]
    public void An_unanswered_chunk_is_resent()
    {
        var leader = Snapshots.LeaderWithTrimmedLog();
        leader.Forget().Tick(ServerUnderTest.Options.SnapshotRetryTicks);

        Assert.Equal(0, leader.SingleSent<InstallSnapshotRequest>(to: 2).ChunkNumber);
    }

    [Fact]
    public void The_leader_resends_from_the_chunk_that_the_follower_requests()
    {
        var leader = Snapshots.LeaderWithTrimmedLog();
        Answer(leader, next: 1);
        Answer(leader, next: 2);
        leader.Forget();
        Answer(leader, next: 0);

        Assert.Equal(0, leader.SingleSent<InstallSnapshotRequest>(to: 2).ChunkNumber);
    }

    [Fact]
    public void A_snapshot_transfer_resumes_after_a_lost_connection()
    {
        var leader = Snapshots.LeaderWithTrimmedLog();
        Answer(leader, next: 1);
        leader.Forget().Do(driver => driver.OnPeerUnreachable(ServerUnderTest.Node(2)));
        leader.Tick(ServerUnderTest.Options.SnapshotRetryTicks);

        Assert.Equal(1, leader.SingleSent<InstallSnapshotRequest>(to: 2).ChunkNumber);
    }

    [Fact]
    public void A_response_from_an_earlier_transfer_restarts_the_snapshot()
    {
        var leader = Snapshots.LeaderWithTrimmedLog();
        Answer(leader, next: 1);
        leader.Forget();
        Answer(leader, next: 9);

        Assert.Equal(0, leader.SingleSent<InstallSnapshotRequest>(to: 2).ChunkNumber);
    }

    [Fact]
    public void A_stalled_transfer_is_aborted_and_restarts_when_the_follower_answers_a_heartbeat()
    {
        var leader = Snapshots.LeaderWithTrimmedLog();
        Answer(leader, next: 1);
        leader.Forget();
        TickWithQuorum(leader, ServerUnderTest.Options.SnapshotTimeoutTicks + 1);
        leader.Forget();
        TickWithQuorum(leader, ServerUnderTest.Options.SnapshotTimeoutTicks);
        Assert.Empty(leader.SentOf<InstallSnapshotRequest>(to: 2));

        leader.AnswerHeartbeats(2);
        Assert.Equal(0, leader.SentOf<InstallSnapshotRequest>(to: 2)[^1].ChunkNumber);
    }

    [Fact]
    public void A_snapshot_that_opens_after_its_transfer_was_aborted_is_closed()
    {
        var follower = ServerUnderTest.Node(2);
        var leader = Snapshots.LeaderWithTrimmedLog();
        leader.Do(driver => driver.OnSnapshotFailed(follower));

        leader.Machine.Open(follower);
        leader.Settle();

        Assert.DoesNotContain(follower, leader.Machine.Opened);
    }

    [Fact]
    public void A_slow_installation_does_not_time_out_the_transfer()
    {
        var leader = Snapshots.LeaderWithTrimmedLog();
        Answer(leader, next: 1);
        Answer(leader, next: 2);
        Assert.True(leader.SentOf<InstallSnapshotRequest>(to: 2)[^1].IsLast);
        leader.Forget();
        for (var i = 0; i < ServerUnderTest.Options.SnapshotTimeoutTicks; i++)
        {
            TickWithQuorum(leader, 1);
            if (leader.SentOf<InstallSnapshotRequest>(to: 2).Count > 0)
            {
                Assert.Equal(2, leader.SingleSent<InstallSnapshotRequest>(to: 2).ChunkNumber);
                leader.Forget();
                Answer(leader, next: 3);
            }
        }

        Assert.Empty(leader.SentOf<InstallSnapshotRequest>(to: 2));
        Assert.Contains(ServerUnderTest.Node(2), leader.Machine.Opened);
    }

    [Fact]
    public void A_checkpoint_keeps_the_entries_after_a_snapshot_in_flight()
    {
        var leader = Snapshots.LeaderWithTrimmedLog();
        leader.Propose("f").Propose("g").AnswerAppends(3);
        leader.Machine.TakeCheckpoint();
        Assert.Equal(Snapshot, leader.Log.Start);

        leader.Forget();
        Answer(leader, next: 0, installed: true);
        Assert.Equal(Snapshot, leader.SingleSent<AppendEntriesRequest>(to: 2).Previous);

        // The leader must also keep the log while the follower catches up.
        leader.Machine.TakeCheckpoint();
        Assert.Equal(Snapshot, leader.Log.Start);
        leader.Receive(2, new AppendEntriesAccepted(leader.Term, new LogIndex(8)));
        leader.Machine.TakeCheckpoint();
        Assert.Equal(new LogIndex(8), leader.Log.Start.Index);
    }

    [Fact]
    public void The_retention_limit_applies_even_during_a_snapshot_transfer()
    {
        var leader = Snapshots.LeaderWithTrimmedLog(ServerUnderTest.Options with { RetainedLogBytesForFollowers = 20 });
        leader.Propose("f").Propose("g").AnswerAppends(3);
        leader.Machine.TakeCheckpoint();

        Assert.Equal(new LogIndex(8), leader.Log.Start.Index);
    }

    [Theory]
    [InlineData(20, true)]
    [InlineData(20_000, false)]
    public void The_leader_reports_a_snapshot_that_the_writes_have_outdated(int retainedBytes, bool isOutdated)
    {
        var leader = Snapshots.LeaderWithTrimmedLog(ServerUnderTest.Options with { RetainedLogBytesForFollowers = retainedBytes });
        leader.Propose("f").Propose("g").AnswerAppends(3);
        leader.Machine.TakeCheckpoint();

        Answer(leader, next: 0, installed: true);

        Assert.Equal(isOutdated ? [new NodeId(2)] : [], leader.OutdatedSnapshots);
    }

    [Fact]
    public void The_leader_retains_the_entries_after_a_snapshot_until_the_follower_catches_up()
    {
        var leader = Snapshots.LeaderWithTrimmedLog(ServerUnderTest.Options with { RetainedLogBytesForFollowers = 0 });
        Answer(leader, next: 1);
        Answer(leader, next: 2);
        leader.Propose("f").AnswerAppends(3);
        leader.Machine.TakeCheckpoint();
        Assert.Equal(Snapshot, leader.Log.Start);

        Answer(leader, next: 0, installed: true);
        leader.Machine.TakeCheckpoint();
        Assert.Equal(Snapshot, leader.Log.Start);

        leader.Receive(2, new AppendEntriesAccepted(leader.Term, leader.Log.LastIndex));
        leader.Machine.TakeCheckpoint();
        Assert.Equal(leader.Log.LastIndex, leader.Log.Start.Index);

        // The follower has caught up, so the leader treats it like any other follower.
        leader.Propose("g").AnswerAppends(3);
        leader.Machine.TakeCheckpoint();
        Assert.Equal(leader.Log.LastIndex, leader.Log.Start.Index);
    }

    [Fact]
    public void A_deposed_leader_aborts_its_snapshot_transfers()
    {
        var leader = Snapshots.LeaderWithTrimmedLog();
        leader.Receive(3, new HeartbeatRequest(new Term(3), LogIndex.Zero, 1, StateHashMark.None)).Forget().Tick(6);

        Assert.Empty(leader.Machine.Opened);
        Assert.Empty(leader.SentOf<InstallSnapshotRequest>());
    }

    [Fact]
    public void A_checkpoint_keeps_a_suffix_of_the_log_for_followers_that_are_a_little_behind()
    {
        var leader = Clusters.LeaderOfThree(ServerUnderTest.Options with { RetainedLogEntries = 2 });
        leader.Propose("a", "b", "c", "d").AnswerAppends(3).AnswerAppends(2);
        leader.Machine.TakeCheckpoint();

        Assert.Equal("1:c 1:d", leader.LogText);
    }

    [Fact]
    public void The_leader_retains_entries_for_a_lagging_follower_up_to_the_limit()
    {
        var options = ServerUnderTest.Options with { RetainedLogEntries = 0 };
        var leader = Clusters.LeaderOfThree(options);
        leader.Propose("a", "b").AnswerAppends(3);
        leader.Machine.TakeCheckpoint();
        Assert.Equal("1:a 1:b", leader.LogText);

        leader = Clusters.LeaderOfThree(options with { RetainedLogBytesForFollowers = 10 });
        leader.Propose("a", "b").AnswerAppends(3);
        leader.Machine.TakeCheckpoint();
        Assert.Equal("", leader.LogText);
    }

    [Theory]
    [InlineData(1000, 1000, "1:a 1:b")]
    [InlineData(300, 1000, "")]
    [InlineData(1000, 300, "")]
    public void The_log_retained_for_a_silent_follower_is_limited_by_data_size_and_memory(int data, int memory, string kept)
    {
        var leader = Clusters.LeaderOfThree(ServerUnderTest.Options with { RetainedLogEntries = 0 });
        leader.Driver.LogShare = new LogShare(RetainedBytes: 0, memory) { DataBytes = data };
        leader.Driver.OnPeerUnreachable(new NodeId(2));
        TickWithQuorum(leader, 2 * ServerUnderTest.Options.ElectionTicks);

        leader.Propose("a", "b").AnswerAppends(3);
        leader.Machine.TakeCheckpoint();

        Assert.Equal(kept, leader.LogText);
    }

    private static void Answer(ServerUnderTest leader, long next, bool installed = false) =>
        leader.Receive(2, new InstallSnapshotResponse(leader.Term, Snapshot, next, installed));

    private static void TickWithQuorum(ServerUnderTest leader, int count)
    {
        for (var i = 0; i < count; i++)
        {
            leader.Tick().AnswerHeartbeats(3);
        }
    }
}
