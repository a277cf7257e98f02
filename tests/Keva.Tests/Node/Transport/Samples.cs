using Keva.Node.Contracts;
using Keva.Node.Transport;
using Keva.Node.Transport.Codec;
using Keva.Node.Transport.Framing;
using Keva.Raft;
using Keva.Raft.History;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Raft.Messages;

namespace Keva.Tests.Node.Transport;

/// <summary>Fixed values of everything that goes over the wire, and how to get their bytes.</summary>
internal static class Samples
{
    /// <summary>The version that this program speaks.</summary>
    public const byte Version = 3;

    public static readonly RaftMember Host1 = new(new NodeId(0x1111111111111111), "host1", "localhost:3700", "localhost:3800");
    public static readonly RaftMember Host2 = new(new NodeId(0x2222222222222222), "host2", "localhost:3701", "localhost:3801");
    public static readonly ClusterConfiguration Configuration = ClusterConfiguration.OfVoters([Host1, Host2]);

    public static readonly PeerHello Unformed = HelloOf(Host1);
    public static readonly PeerHello Formed = Unformed with { Cluster = new ClusterId(0xc1), FirstConfiguration = Configuration };

    /// <summary>One or more of each message, under the name that the golden file gives it.</summary>
    public static IReadOnlyList<(string Name, RaftMessage Message)> Messages { get; } =
    [
        ("PreVoteRequest", new PreVoteRequest(new Term(8), Id(41, 7))),
        ("PreVoteResponse granted", new PreVoteResponse(new Term(8), Granted: true)),
        ("PreVoteResponse refused in term zero", new PreVoteResponse(Term.Zero, Granted: false)),
        ("VoteRequest", new VoteRequest(new Term(8), EntryId.Zero, LeadershipTransfer: true)),
        ("VoteResponse", new VoteResponse(new Term(8), Granted: true)),
        ("TimeoutNow", new TimeoutNow(new Term(300))),
        ("AppendEntriesRequest", new AppendEntriesRequest(new Term(7), Id(40, 6), Entries(), new LogIndex(39))),
        ("AppendEntriesRequest without entries", new AppendEntriesRequest(new Term(7), Id(40, 6), EntryBatch.Empty, new LogIndex(40))),
        ("AppendEntriesAccepted", new AppendEntriesAccepted(new Term(7), new LogIndex(43))),
        ("AppendEntriesAcceptedAwaiting", new AppendEntriesAccepted(new Term(7), new LogIndex(43)) { AwaitsCommit = true }),
        ("AppendEntriesRejected", new AppendEntriesRejected(new Term(7), new LogIndex(40), Id(21, 3), new LogIndex(35))),
        ("CommitNotice", new CommitNotice(new Term(7), new LogIndex(43))),
        ("HeartbeatRequest",
            new HeartbeatRequest(new Term(7), new LogIndex(43), 1000, new StateHashMark(new LogIndex(32), new UInt128(0xaabb, 0xccdd)))),
        ("HeartbeatResponse",
            new HeartbeatResponse(new Term(7), 1000, new LogIndex(42), StateHashMark.None, CanPersist: true, TimeSpan.FromSeconds(0.4))),
        ("InstallSnapshotRequest", new InstallSnapshotRequest(new Term(7), Id(40, 6), Configuration, 2, "chunk"u8.ToArray(), IsLast: true)),
        ("InstallSnapshotResponse", new InstallSnapshotResponse(new Term(7), Id(40, 6), 3, Installed: true)),
        ("ForwardProposals", new ForwardProposals(new Term(7), [Proposal(5, 1, "one"), Proposal(5, 2, ""), Proposal(6, 1, "three")])),
        ("ForwardRefused",
            new ForwardRefused(new Term(7), new Term(6), [new ProposalId(5, 1), new ProposalId(5, 2)], ProposalRefusal.Busy)),
        ("ForwardBarrier", new ForwardBarrier(new Term(7), new ProposalId(5, 2))),
        ("ForwardBarrierSet", new ForwardBarrierSet(new Term(7), new ProposalId(5, 2), new LogIndex(43))),
        ("ReadIndexRequest", new ReadIndexRequest(new Term(7), 12)),
        ("ReadIndexResponse", new ReadIndexResponse(new Term(7), 12, new LogIndex(43), Confirmed: true)),
        ("ForwardChange", new ForwardChange(new Term(7), 5, new ConfigurationChange([Host1], [Host2.Id], [new NodeId(3)]))),
        ("ForwardChangeAnswer",
            new ForwardChangeAnswer(new Term(7), 5, ConfigurationRefusal.Invalid, "no voter would be left", IsComplete: false)),
        ("ForwardTransfer", new ForwardTransfer(new Term(7), Host2.Id)),
        ("ForwardTransfer to anyone", new ForwardTransfer(new Term(7), NodeId.None)),
        ("MembershipEnded", new MembershipEnded(new Term(7), Id(43, 6))),
        ("ConditionReport", new ConditionReport(new Term(7), JournalCondition.DiskStalls, [Host1.Id, Host2.Id])),
        ("HealthReport", new HealthReport(
            new Term(7),
            [
                new(Host1.Id, VotingPart.Voter, MemberStanding.Serves),
                new(Host2.Id, VotingPart.Voter | VotingPart.OutgoingVoter, MemberStanding.LagsBehind),
            ],
            [BrokenLink.Between(Host2.Id, Host1.Id)])),
        ("HealthReport with the leader's time", new HealthReport(new Term(7), [], []) { LogTime = 1_700_000_000_000 }),
        ("ForwardRefused by a full store", new ForwardRefused(new Term(7), new Term(7), [new ProposalId(5, 1)], ProposalRefusal.StoreFull)
        {
            Fullest = new MemberCapacity(Host2.Id, new NodeCapacity(1000, 1024)),
        }),
        ("ConditionReport of a wrong clock", new ConditionReport(new Term(7), JournalCondition.TakesWrites, []) { IsClockOff = true }),
        ("ConditionReport of a stopping node", new ConditionReport(new Term(7), JournalCondition.TakesWrites, []) { IsStopping = true }),
        ("ForwardChange of a stopping node",
            new ForwardChange(new Term(7), 5, ConfigurationChange.ToRemove(Host2.Id) with { MinVoters = 3 })),
        ("ConditionReport about eviction", new ConditionReport(new Term(7), JournalCondition.TakesWrites, [])
        {
            EvictionFloor = 500,
            EvictPrefixes = 77,
        }),
        ("ConditionReport with sizes", new ConditionReport(new Term(7), JournalCondition.TakesWrites, [])
        {
            Capacity = new NodeCapacity(1000, 1024),
            GroupBytes = 600,
            Groups = [new GroupSize(GroupId.Zero, 600), new GroupSize(new GroupId(3), 400)],
        }),
        ("HealthReport with sizes", new HealthReport(new Term(7), [], [])
        {
            Capacities = [new MemberCapacity(Host2.Id, new NodeCapacity(1000, 1024))],
            Groups = [new GroupSize(new GroupId(3), 400)],
        }),
        ("HealthReport with a stopping member",
            new HealthReport(new Term(7), [new(Host2.Id, VotingPart.Voter, MemberStanding.Serves) { IsStopping = true }], [])),
        ("FitnessReport", new FitnessReport(Handicap.SlowDisk, Inquiry.Reports, TimeSpan.FromMilliseconds(1), IsStuck: true, [Host2.Id])),
        ("FitnessProbe", new FitnessProbe(new byte[3])),
        ("ClientRequest", new ClientRequest(5, "question"u8.ToArray())),
        ("ClientAnswer", new ClientAnswer(5, default)),
        ("RevisionReading", new RevisionReading(500)),
        ("HistoryProbe", new HistoryProbe(new Term(7), 9, new EntryId(new LogIndex(40), new Term(6)), new LogIndex(32))),
        ("HistoryAnswer", new HistoryAnswer(
            new Term(7), 9, new EntryId(new LogIndex(40), new Term(6)), LacksCommitted: true, IsHashConfirmed: true, IsEstablished: true)),
        ("HistoryAnswer with terms", new HistoryAnswer(new Term(7), 9, Id(40, 6), false, false, IsEstablished: true)
        {
            Terms = TermHistory.Empty.Begin(Id(41, 6), TermHistory.FirstEntry(Id(42, 7), identity: 0xabcd)),
        }),
        ("AppendEntriesRequest with identity", new AppendEntriesRequest(new Term(7), Id(40, 6), Entries(), default) { TermIdentity = 5 }),
        ("CommitNotice with identity", new CommitNotice(new Term(7), new LogIndex(43)) { TermIdentity = 5 }),
        ("HeartbeatRequest with identity", new HeartbeatRequest(new Term(7), default, 1, StateHashMark.None) { TermIdentity = 5 }),
        ("InstallSnapshotRequest with identity",
            new InstallSnapshotRequest(new Term(7), Id(40, 6), Configuration, 2, "chunk"u8.ToArray(), IsLast: true) { TermIdentity = 5 }),
        ("ReadIndexResponse with identity", new ReadIndexResponse(new Term(7), 12, new LogIndex(43), Confirmed: true) { TermIdentity = 5 }),
        ("QuarantineNotice", new QuarantineNotice(QuarantineReason.HistoryDiffers)),
    ];

    public static PeerHello HelloOf(RaftMember member) =>
        new("keva", ClusterId.None, member.Id, member.Name, member.PeerAddress, member.HttpAddress, "0.1.0", FirstConfiguration: null);

    public static EntryId Id(long index, long term) => new(new LogIndex(index), new Term(term));

    public static LogEntry Command(long index, long term, ReadOnlyMemory<byte> payload) =>
        new(new LogIndex(index), new Term(term), EntryKind.Command, payload);

    /// <summary>The message as it is on the wire, without the data that the serializer adds.</summary>
    public static byte[] BodyOf(RaftMessage message)
    {
        var encoded = PeerMessageCodec.Encode(message);
        var bytes = new byte[encoded.Length];
        encoded.WriteTo(bytes);
        return bytes;
    }

    public static byte TypeOf(RaftMessage message) => PeerMessageCodec.Encode(message).Type.Number;

    public static byte TypeOf<TMessage>() => PeerMessageCodec.Types.Single(type => type.Record == typeof(TMessage)).Number;

    public static byte[] FrameOf(FrameType type, byte[] body, byte version = Version)
    {
        using var batch = new FrameBatch();
        batch.Append(version, type, body);
        return BytesOf(batch);
    }

    public static byte[] HandshakeOf(FrameType type, byte[] body) =>
        [.. PrefaceBytes(Preface.Own), .. FrameOf(type, body, FrameHeader.HandshakeVersion)];

    public static byte[] GreetingOf(PeerHello hello, PeerLane lane) => HandshakeOf(FrameType.Greeting, GreetingCodec.Encode(hello, lane));

    public static byte[] PrefaceBytes(Preface preface)
    {
        var bytes = new byte[Preface.Size];
        preface.Write(bytes);
        return bytes;
    }

    public static byte[] BytesOf(FrameBatch batch) => [.. batch.Segments().SelectMany(segment => segment)];

    /// <summary>Compares by content. Payloads are memory slices, whose own equality compares their location.</summary>
    public static void AssertSame(RaftMessage expected, RaftMessage actual)
    {
        Assert.Equal(expected.GetType(), actual.GetType());
        Assert.Equal(expected.Term, actual.Term);
        Assert.Equal(BodyOf(expected), BodyOf(actual));
        switch (expected, actual)
        {
            case (AppendEntriesRequest left, AppendEntriesRequest right):
                Assert.Equal(
                    (left.Previous, left.CommitIndex, left.Entries.Count), (right.Previous, right.CommitIndex, right.Entries.Count));
                Assert.Equal(left.Entries.Encoded.ToArray(), right.Entries.Encoded.ToArray());
                break;
            case (InstallSnapshotRequest left, InstallSnapshotRequest right):
                Assert.Equal(left with { Data = default }, right with { Data = default });
                Assert.Equal(left.Data.ToArray(), right.Data.ToArray());
                break;
            case (ForwardProposals left, ForwardProposals right):
                Assert.Equal(left.Proposals.Select(proposal => proposal.Id), right.Proposals.Select(proposal => proposal.Id));
                Assert.Equal(
                    left.Proposals.Select(proposal => proposal.Payload.ToArray()),
                    right.Proposals.Select(proposal => proposal.Payload.ToArray()));
                break;
            case (ForwardChange left, ForwardChange right):
                Assert.Equal(left.RequestId, right.RequestId);
                Assert.Equal(left.Change.Put.ToArray(), right.Change.Put.ToArray());
                Assert.Equal(left.Change.Promote.ToArray(), right.Change.Promote.ToArray());
                Assert.Equal(left.Change.Remove.ToArray(), right.Change.Remove.ToArray());
                break;
            case (ConditionReport left, ConditionReport right):
                Assert.Equal(left.Journal, right.Journal);
                Assert.Equal(left.OutOfReach.ToArray(), right.OutOfReach.ToArray());
                break;
            case (HealthReport left, HealthReport right):
                Assert.Equal(left.Members.ToArray(), right.Members.ToArray());
                Assert.Equal(left.BrokenLinks.ToArray(), right.BrokenLinks.ToArray());
                break;
            case (FitnessReport left, FitnessReport right):
                Assert.Equal(left with { Hears = [] }, right with { Hears = [] });
                Assert.Equal(left.Hears.ToArray(), right.Hears.ToArray());
                break;
            case (FitnessProbe left, FitnessProbe right):
                Assert.Equal(left.Padding.ToArray(), right.Padding.ToArray());
                break;
            case (ClientRequest left, ClientRequest right):
                Assert.Equal(left with { Content = default }, right with { Content = default });
                Assert.Equal(left.Content.ToArray(), right.Content.ToArray());
                break;
            case (ClientAnswer left, ClientAnswer right):
                Assert.Equal(left with { Content = default }, right with { Content = default });
                Assert.Equal(left.Content.ToArray(), right.Content.ToArray());
                break;
            case (ForwardRefused left, ForwardRefused right):
                Assert.Equal(left.Proposals, right.Proposals);
                Assert.Equal((left.ProposedFor, left.Reason), (right.ProposedFor, right.Reason));
                break;
            default:
                Assert.Equal(expected, actual);
                break;
        }
    }

    private static Proposal Proposal(ulong session, ulong sequence, string payload) =>
        new(new ProposalId(session, sequence), System.Text.Encoding.UTF8.GetBytes(payload));

    private static EntryBatch Entries() => new(
    [
        Command(41, 6, "set"u8.ToArray()),
        new LogEntry(new LogIndex(42), new Term(7), EntryKind.NoOperation, default),
        new LogEntry(new LogIndex(43), new Term(7), EntryKind.Configuration, ClusterConfigurationCodec.Encode(Configuration)),
    ]);
}
