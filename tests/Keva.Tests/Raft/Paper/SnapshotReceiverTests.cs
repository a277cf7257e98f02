using Keva.Raft;
using Keva.Raft.Log;
using Keva.Raft.Messages;
using Keva.Tests.Raft.Harness;

namespace Keva.Tests.Raft.Paper;

/// <summary>Chapter 5, figure 5.3, on the side that gets a snapshot.</summary>
public sealed class SnapshotReceiverTests
{
    private const string Five = "1:a 1:b 1:c 1:d 1:e";

    [Fact]
    public void A_follower_requests_the_next_chunk_only_after_storing_the_current_chunk()
    {
        var server = new ServerUnderTest(1);
        server.Machine.HoldsChunks = true;
        server.Receive(2, Snapshots.Chunk(1, Five, 0));
        Assert.Empty(server.SentOf<InstallSnapshotResponse>());

        server.Machine.KeepChunks();
        var answer = server.SingleSent<InstallSnapshotResponse>(to: 2);
        Assert.Equal(1, answer.NextChunk);
        Assert.False(answer.Installed);
    }

    [Fact]
    public void The_last_chunk_installs_the_snapshot_and_resets_the_log()
    {
        var server = new ServerUnderTest(1, ServerSetup.InTerm(1, "1:x"));
        Deliver(server, Five);

        Assert.Equal(Five, server.AppliedText);
        Assert.Equal(new EntryId(new LogIndex(5), new Term(1)), server.Log.Start);
        Assert.Equal(new LogIndex(5), server.Log.CommitIndex);
        Assert.Equal("", server.LogText);
        Assert.True(server.SentOf<InstallSnapshotResponse>()[^1].Installed);
    }

    [Fact]
    public void A_follower_acknowledges_a_snapshot_only_after_the_log_reset_is_durable()
    {
        var server = new ServerUnderTest(1);
        server.Receive(2, Snapshots.Chunk(1, Five, 0)).Receive(2, Snapshots.Chunk(1, Five, 1));
        server.HoldsWrites = true;
        server.Receive(2, Snapshots.Chunk(1, Five, 2));
        Assert.Equal(Five, server.AppliedText);
        Assert.DoesNotContain(server.SentOf<InstallSnapshotResponse>(), answer => answer.Installed);

        server.Persist();
        Assert.True(server.SentOf<InstallSnapshotResponse>()[^1].Installed);
        Assert.Equal(server.Log.Start, server.Disk.Start);
    }

    [Fact]
    public void Entries_that_follow_an_installed_snapshot_are_appended_to_it()
    {
        var server = new ServerUnderTest(1);
        Deliver(server, Five);
        server.Receive(
            2,
            new AppendEntriesRequest(
                new Term(1), server.Log.Start, new EntryBatch(ServerUnderTest.EntriesOf("1:f", first: 6)), new LogIndex(6)));

        Assert.Equal(Five + " 1:f", server.AppliedText);
    }

    [Fact]
    public void A_duplicate_chunk_is_answered_with_the_next_expected_chunk_number()
    {
        var server = new ServerUnderTest(1);
        server.Receive(2, Snapshots.Chunk(1, Five, 0)).Receive(2, Snapshots.Chunk(1, Five, 1)).Forget();
        server.Receive(2, Snapshots.Chunk(1, Five, 1));

        Assert.Equal(2, server.SingleSent<InstallSnapshotResponse>(to: 2).NextChunk);
    }

    [Fact]
    public void A_middle_chunk_of_an_unknown_snapshot_restarts_the_transfer()
    {
        var server = new ServerUnderTest(1);
        server.Receive(2, Snapshots.Chunk(1, Five, 1));

        Assert.Equal(0, server.SingleSent<InstallSnapshotResponse>(to: 2).NextChunk);
        Assert.Empty(server.Machine.Begun);
    }

    [Fact]
    public void A_newer_snapshot_replaces_a_partial_snapshot()
    {
        var server = new ServerUnderTest(1);
        server.Receive(2, Snapshots.Chunk(1, Five, 0));
        Deliver(server, Five + " 1:f");

        Assert.Equal(Five + " 1:f", server.AppliedText);
    }

    [Fact]
    public void A_follower_starts_over_when_the_leader_restarts_the_same_snapshot()
    {
        var server = new ServerUnderTest(1);
        server.Receive(2, Snapshots.Chunk(1, Five, 0)).Receive(2, Snapshots.Chunk(1, Five, 1)).Forget();
        Deliver(server, Five);

        Assert.Equal(Five, server.AppliedText);
        Assert.Equal(2, server.Machine.Begun.Count);
    }

    [Fact]
    public void Chunks_of_the_same_snapshot_from_two_leaders_are_never_mixed()
    {
        var server = new ServerUnderTest(1);
        server.Receive(2, Snapshots.Chunk(1, Five, 0, perChunk: 3)).Forget();

        // The next leader has the same snapshot, but cuts it into smaller chunks.
        server.Receive(3, Snapshots.Chunk(2, Five, 1, perChunk: 2));
        Assert.Equal(0, server.SingleSent<InstallSnapshotResponse>(to: 3).NextChunk);

        Deliver(server, Five, term: 2, from: 3);
        Assert.Equal(Five, server.AppliedText);
    }

    [Fact]
    public void A_snapshot_of_already_committed_entries_is_acknowledged_but_not_installed()
    {
        var server = new ServerUnderTest(1, ServerSetup.InTerm(1, Five));
        server.Receive(2, new HeartbeatRequest(new Term(1), new LogIndex(5), 1, StateHashMark.None)).Forget();
        server.Receive(2, Snapshots.Chunk(1, Five, 0));

        Assert.True(server.SingleSent<InstallSnapshotResponse>(to: 2).Installed);
        Assert.Empty(server.Machine.Begun);
    }

    [Fact]
    public void A_log_that_contains_the_last_entry_of_the_snapshot_keeps_its_later_entries()
    {
        // Figure 5.3, step 6. This server may have acknowledged entry 6, and a leader may have committed the entry on that basis.
        var server = new ServerUnderTest(1, ServerSetup.InTerm(1, Five + " 1:f"));
        Deliver(server, Five);

        Assert.Equal(Five + " 1:f", server.LogText);
        Assert.True(server.SentOf<InstallSnapshotResponse>()[^1].Installed);
    }

    [Fact]
    public void A_log_that_conflicts_with_the_snapshot_is_discarded_whole()
    {
        // Figure 5.3, step 7.
        var server = new ServerUnderTest(1, ServerSetup.InTerm(1, "1:a 1:x 1:x 1:x 1:x 1:x 1:x"));
        Deliver(server, "1:a 1:b 1:c 1:d 2:e", term: 2);

        Assert.Equal("", server.LogText);
        Assert.Equal(new LogIndex(5), server.Log.LastIndex);
        Assert.Equal(new LogIndex(5), server.Disk.LastIndex);
    }

    [Fact]
    public void A_redundant_snapshot_is_acknowledged_only_when_the_log_is_durable()
    {
        var server = new ServerUnderTest(1) { HoldsWrites = true };
        server.Receive(
            2, new AppendEntriesRequest(new Term(1), EntryId.Zero, new EntryBatch(ServerUnderTest.EntriesOf(Five)), new LogIndex(5)));
        server.Receive(2, Snapshots.Chunk(1, Five, 0));
        Assert.Empty(server.SentOf<InstallSnapshotResponse>());

        server.Persist();
        Assert.True(server.SingleSent<InstallSnapshotResponse>(to: 2).Installed);
    }

    [Fact]
    public void A_snapshot_is_discarded_if_the_log_overtakes_it_during_the_last_chunk()
    {
        var server = new ServerUnderTest(1);
        server.Receive(2, Snapshots.Chunk(1, Five, 0)).Receive(2, Snapshots.Chunk(1, Five, 1));
        server.Machine.HoldsChunks = true;
        server.Receive(2, Snapshots.Chunk(1, Five, 2));
        server.Receive(
            3,
            new AppendEntriesRequest(new Term(2), EntryId.Zero, new EntryBatch(ServerUnderTest.EntriesOf(Five + " 2:f")), new LogIndex(6)));
        Assert.Equal(Five + " 2:f", server.AppliedText);

        server.Machine.KeepChunks();
        Assert.Equal(Five + " 2:f", server.AppliedText);
        Assert.Equal(Five + " 2:f", server.LogText);
    }

    [Fact]
    public void A_partial_snapshot_is_discarded_when_a_new_leader_sends_the_entries()
    {
        var server = new ServerUnderTest(1);
        server.Receive(2, Snapshots.Chunk(1, Five, 0));
        Assert.Equal(0, server.Machine.Abandoned);

        server.Receive(
            3,
            new AppendEntriesRequest(new Term(2), EntryId.Zero, new EntryBatch(ServerUnderTest.EntriesOf(Five + " 2:f")), new LogIndex(6)));
        Assert.Equal(1, server.Machine.Abandoned);
    }

    [Fact]
    public void A_follower_appends_no_entries_while_it_installs_a_snapshot()
    {
        var server = new ServerUnderTest(1);
        server.Machine.HoldsInstallation = true;
        Deliver(server, Five);
        server.Forget();
        server.Receive(
            3, new AppendEntriesRequest(new Term(2), EntryId.Zero, new EntryBatch(ServerUnderTest.EntriesOf("1:a 1:b")), new LogIndex(2)));
        Assert.Equal(LogIndex.Zero, server.Log.LastIndex);
        Assert.Empty(server.SentOf<AppendEntriesAccepted>());

        server.Machine.Install();
        Assert.Equal(Five, server.AppliedText);
    }

    [Fact]
    public void A_server_does_not_campaign_while_it_installs_a_snapshot()
    {
        var server = new ServerUnderTest(1);
        server.Machine.HoldsInstallation = true;
        Deliver(server, Five);
        server.Forget().Tick(50);

        Assert.Empty(server.Sent);
    }

    [Fact]
    public void A_chunk_resent_during_the_installation_is_acknowledged_as_received()
    {
        var server = new ServerUnderTest(1);
        server.Machine.HoldsInstallation = true;
        Deliver(server, Five);
        server.Forget().Receive(2, Snapshots.Chunk(1, Five, 2));

        var answer = server.SingleSent<InstallSnapshotResponse>(to: 2);
        Assert.Equal(3, answer.NextChunk);
        Assert.False(answer.Installed);
    }

    [Fact]
    public void A_failed_installation_keeps_the_old_log_and_can_be_retried()
    {
        var server = new ServerUnderTest(1, ServerSetup.InTerm(1, "1:a"));
        server.Machine.HoldsInstallation = true;
        Deliver(server, Five);
        server.Machine.FailInstallation();
        Assert.Equal("1:a", server.LogText);

        server.Machine.HoldsInstallation = false;
        Deliver(server, Five);
        Assert.Equal(Five, server.AppliedText);
    }

    [Fact]
    public void A_crash_between_the_installation_and_the_reset_of_the_journal_loses_nothing()
    {
        var server = new ServerUnderTest(1, ServerSetup.InTerm(1, "1:x"));
        server.Receive(2, Snapshots.Chunk(2, "1:a 1:b 2:c", 0));
        server.HoldsWrites = true;
        server.Receive(2, Snapshots.Chunk(2, "1:a 1:b 2:c", 1));
        Assert.Equal("1:a 1:b 2:c", server.AppliedText);

        server.HoldsWrites = false;
        server.Restart();
        Assert.Equal("1:a 1:b 2:c", server.AppliedText);
        Assert.Equal(new LogIndex(3), server.Log.CommitIndex);
        Assert.Equal(new LogIndex(3), server.Disk.LastIndex);
        Assert.Equal(new Term(2), server.Term);
    }

    private static void Deliver(ServerUnderTest server, string entries, long term = 1, int from = 2)
    {
        var chunks = (entries.Split(' ').Length + 1) / 2;
        for (var number = 0; number < chunks; number++)
        {
            server.Receive(from, Snapshots.Chunk(term, entries, number));
        }
    }
}
