using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Tests.Raft.Harness;

namespace Keva.Tests.Raft.Driver;

/// <summary>Figure 3.1: the persistent state is "updated on stable storage before responding to RPCs", whoever responds.</summary>
public sealed class DriverDurabilityTests
{
    [Fact]
    public void A_refusal_with_a_new_term_waits_until_the_term_is_durable()
    {
        var server = new ServerUnderTest(1) { HoldsWrites = true };
        server.Receive(2, new ForwardProposals(new Term(5), ServerUnderTest.ProposalsOf("a")));

        Assert.Equal(new Term(5), server.Term);
        Assert.Empty(server.Sent);
        server.Persist();
        Assert.Equal(new Term(5), server.SingleSent<ForwardRefused>(to: 2).Term);
    }

    [Fact]
    public void A_snapshot_chunk_response_waits_until_its_term_is_durable()
    {
        var server = new ServerUnderTest(1);
        server.Machine.HoldsChunks = true;
        server.Receive(2, Snapshots.Chunk(term: 1, entries: "1:a 1:b 1:c", number: 0, perChunk: 2));

        server.HoldsWrites = true;
        server.Receive(3, new VoteRequest(new Term(4), EntryId.Zero, LeadershipTransfer: true)).Forget();
        server.Machine.KeepChunks();
        Assert.Empty(server.Sent);

        server.Persist();
        Assert.Equal(new Term(4), server.SingleSent<InstallSnapshotResponse>().Term);
    }

    [Fact]
    public void A_deposed_leader_sends_no_snapshot_chunk()
    {
        var leader = Snapshots.LeaderWithTrimmedLog();
        leader.Machine.HoldsApplying = true;
        leader.Do(driver => driver.OnSnapshotFailed(ServerUnderTest.Node(2)));
        leader.Receive(3, new VoteResponse(new Term(7), Granted: false)).Forget();

        leader.Machine.HoldsApplying = false;
        leader.Settle();
        Assert.False(leader.Driver.IsLeader);
        Assert.Empty(leader.SentOf<InstallSnapshotRequest>());
    }

    [Fact]
    public void A_server_sends_nothing_while_a_full_disk_keeps_it_from_persisting_a_new_term()
    {
        var server = new ServerUnderTest(1, ServerSetup.InTerm(2)).Receive(2, Heartbeat(2));
        server.HoldsWrites = true;
        server.Do(driver => driver.OnJournalStalled());
        Assert.True(server.Driver.IsHeard);

        server.Forget().Receive(3, Heartbeat(3));
        Assert.False(server.Driver.IsHeard);
        Assert.Empty(server.Sent);

        server.Do(driver => driver.OnJournalResumed());
        Assert.True(server.Driver.IsHeard);

        static HeartbeatRequest Heartbeat(long term) => new(new Term(term), LogIndex.Zero, 0, StateHashMark.None);
    }
}
