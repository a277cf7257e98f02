using Google.Protobuf;
using Keva.Node.Transport.Codec;
using Keva.Raft;
using Keva.Raft.Log;
using Keva.Raft.Messages;
using Wire = Keva.Node.Transport.Wire;

namespace Keva.Tests.Node.Transport;

public sealed class PeerMessageCodecTests
{
    public static TheoryData<string> MessageNames => [.. Samples.Messages.Select(sample => sample.Name)];

    [Theory]
    [MemberData(nameof(MessageNames))]
    public void A_message_round_trips(string name)
    {
        var message = Find(name);

        Assert.True(
            PeerMessageCodec.TryDecode(Samples.TypeOf(message), Samples.BodyOf(message), out var decoded, out var problem), problem);

        Samples.AssertSame(message, decoded);
    }

    [Fact]
    public void Every_Raft_message_type_has_a_sample()
    {
        var all = typeof(RaftMessage).Assembly.GetTypes().Where(type => type.IsSubclassOf(typeof(RaftMessage)));

        Assert.Equal(
            all.Select(type => type.Name).Order(StringComparer.Ordinal),
            Samples.Messages
                .Select(sample => sample.Message.GetType().Name)
                .Distinct(StringComparer.Ordinal)
                .Order(StringComparer.Ordinal));
    }

    [Theory]
    [MemberData(nameof(MessageNames))]
    public void A_truncated_message_is_refused_or_decodes_as_a_shorter_message(string name)
    {
        var message = Find(name);
        var body = Samples.BodyOf(message);

        for (var length = 0; length < body.Length; length++)
        {
            if (PeerMessageCodec.TryDecode(Samples.TypeOf(message), body.AsMemory(0, length), out var decoded, out var problem))
            {
                // Leaving out a last field makes another message, never the same one.
                Assert.Equal(body[..length], Samples.BodyOf(decoded));
            }
            else
            {
                Assert.StartsWith("malformed", problem, StringComparison.Ordinal);
            }
        }
    }

    [Fact]
    public void A_part_that_claims_to_be_longer_than_any_message_is_refused()
    {
        // The field with a member, and a length of 2 GiB.
        byte[] body = [0x1a, 0xff, 0xff, 0xff, 0xff, 0x07, 0x61];

        Assert.False(PeerMessageCodec.TryDecode(Samples.TypeOf<ForwardChange>(), body, out _, out var problem));
        Assert.StartsWith("malformed", problem, StringComparison.Ordinal);
    }

    [Fact]
    public void The_whole_body_is_plain_protobuf_that_other_programs_can_read()
    {
        var message = (AppendEntriesRequest)Find("AppendEntriesRequest");

        var wire = Wire.AppendEntriesRequest.Parser.ParseFrom(Samples.BodyOf(message));

        Assert.Equal(message.Entries.Encoded.ToArray(), wire.Tail.ToByteArray());
        Assert.Equal(wire.ToByteArray(), Samples.BodyOf(message));
    }

    [Fact]
    public void Decoded_entries_reference_the_received_buffer_without_copying()
    {
        var message = (AppendEntriesRequest)Find("AppendEntriesRequest");
        var body = Samples.BodyOf(message);

        Assert.True(PeerMessageCodec.TryDecode(Samples.TypeOf<AppendEntriesRequest>(), body, out var decoded, out _));

        body.AsSpan().Replace((byte)'s', (byte)'S');
        Assert.Equal("Set"u8.ToArray(), ((AppendEntriesRequest)decoded).Entries[0].Payload.ToArray());
    }

    [Fact]
    public void An_unknown_type_is_refused()
    {
        Assert.False(PeerMessageCodec.TryDecode(99, Array.Empty<byte>(), out _, out var problem));
        Assert.Contains("99", problem, StringComparison.Ordinal);
    }

    [Fact]
    public void A_field_that_this_version_does_not_know_is_refused()
    {
        byte[] body = [.. Samples.BodyOf(Find("HeartbeatRequest")), (14 << 3) | 0, 1];

        AssertRefused(Samples.TypeOf<HeartbeatRequest>(), body, "unknown");
    }

    [Fact]
    public void An_unknown_field_is_refused_even_if_unpacked_lists_offset_its_length()
    {
        byte[] sessions = [(2 << 3) | 1, 5, 0, 0, 0, 0, 0, 0, 0]; // not packed: 9 bytes where packed it would be 10
        byte[] sequences = [(3 << 3) | 1, 1, 0, 0, 0, 0, 0, 0, 0];
        byte[] unknown = [(6 << 3) | 0, 1];
        byte[] body = [1 << 3, 7, .. sessions, .. sequences, 4 << 3, 2, 5 << 3, 6, .. unknown];

        AssertRefused(Samples.TypeOf<ForwardRefused>(), body, "unknown");
    }

    [Theory]
    [InlineData("CommitNotice", new byte[] { 2 << 3, 43, 1 << 3, 7 })] // the fields in another order
    [InlineData("VoteResponse", new byte[] { 1 << 3, 7, 2 << 3, 42 })] // 42 for true
    public void A_non_canonical_encoding_of_the_same_length_is_refused(string name, byte[] body) =>
        AssertRefused(Samples.TypeOf(Find(name)), body, "oddly");

    [Fact]
    public void A_field_that_comes_twice_is_refused()
    {
        byte[] body = [.. Samples.BodyOf(Find("TimeoutNow")), .. Samples.BodyOf(Find("TimeoutNow"))];

        AssertRefused(Samples.TypeOf<TimeoutNow>(), body, "doubled");
    }

    [Fact]
    public void An_overlong_varint_is_refused() =>
        AssertRefused(Samples.TypeOf<TimeoutNow>(), [1 << 3, 0x85, 0x00], "oddly");

    [Fact]
    public void Trailing_bytes_are_refused()
    {
        byte[] body = [.. Samples.BodyOf(Find("InstallSnapshotRequest")), 1 << 3, 7];

        AssertRefused(Samples.TypeOf<InstallSnapshotRequest>(), body, "add up");
    }

    public static TheoryData<string, object> Impossible => new()
    {
        { "the term is missing", new TimeoutNow(Term.Zero) },
        { "out of range: -1", new TimeoutNow(new Term(-1)) },
        { "out of range", new TimeoutNow(new Term(long.MaxValue)) },
        { "out of range", new AppendEntriesAccepted(new Term(1), new LogIndex(-5)) },
        { "out of range", new HeartbeatRequest(new Term(1), LogIndex.Zero, -1, StateHashMark.None) },
        { "hash without an index", new HeartbeatRequest(new Term(1), LogIndex.Zero, 0, new StateHashMark(LogIndex.Zero, 1)) },
        { "term is missing", new PreVoteResponse(Term.Zero, Granted: true) },
        { "only one of index and term", new VoteRequest(new Term(2), Samples.Id(5, 0), LeadershipTransfer: false) },
        { "only one of index and term", new VoteRequest(new Term(2), Samples.Id(0, 1), LeadershipTransfer: false) },
        { "entries of the term", new VoteRequest(new Term(2), Samples.Id(5, 2), LeadershipTransfer: false) },
        { "later term", new PreVoteRequest(new Term(2), Samples.Id(5, 3)) },
        { "do not follow", Append(2, Samples.Id(5, 1), Samples.Command(7, 1, default)) },
        { "do not follow", Append(2, Samples.Id(long.MaxValue >> 1, 1), Samples.Command(1, 1, default)) },
        { "earlier term", Append(2, Samples.Id(5, 2), Samples.Command(6, 1, default)) },
        { "later term", Append(2, Samples.Id(5, 2), Samples.Command(6, 3, default)) },
        { "configuration", Append(2, Samples.Id(5, 2), Samples.Command(6, 2, default) with { Kind = EntryKind.Configuration }) },
        { "entries are malformed", Append(2, Samples.Id(5, 2), Samples.Command(6, 2, default) with { Kind = (EntryKind)3 }) },
        { "behind the rejected", new AppendEntriesRejected(new Term(2), new LogIndex(5), Samples.Id(6, 1), new LogIndex(9)) },
        { "behind the end", new AppendEntriesRejected(new Term(2), new LogIndex(5), Samples.Id(4, 1), new LogIndex(3)) },
        { "covers no entry", Snapshot() with { Snapshot = EntryId.Zero } },
        { "configuration", Snapshot() with { Configuration = Keva.Raft.Membership.ClusterConfiguration.Empty } },
        { "chunk's number", Snapshot() with { ChunkNumber = -1 } },
        { "reason", new ForwardRefused(new Term(1), new Term(1), [], (ProposalRefusal)6) },
        { "reason", new ForwardRefused(new Term(1), new Term(1), [], default) },
        { "term is missing", new ForwardRefused(new Term(1), Term.Zero, [], ProposalRefusal.Busy) },
        { "out of range", new CommitNotice(new Term(1), new LogIndex(-1)) },
        { "read's number", new ReadIndexRequest(new Term(1), -1) },
        { "of the journal", new ConditionReport(new Term(1), default, []) },
        { "of the journal", new ConditionReport(new Term(1), (JournalCondition)4, []) },
        { "standing", new HealthReport(new Term(1), [new(Samples.Host1.Id, VotingPart.Voter, (MemberStanding)6)], []) },
        { "part", new HealthReport(new Term(1), [new(Samples.Host1.Id, (VotingPart)4, MemberStanding.Serves)], []) },
        { "time", new HealthReport(new Term(1), [], []) { LogTime = long.MaxValue } },
    };

    [Theory]
    [MemberData(nameof(Impossible), DisableDiscoveryEnumeration = true)]
    public void A_message_with_impossible_field_values_is_refused(string expectedProblem, object message) =>
        AssertRefused(Samples.TypeOf((RaftMessage)message), Samples.BodyOf((RaftMessage)message), expectedProblem);

    [Fact]
    public void A_condition_report_with_term_zero_is_valid()
    {
        var report = new ConditionReport(Term.Zero, JournalCondition.TakesWrites, []);
        var checks = default(FieldChecks);

        Assert.Equal(Term.Zero, HealthCodec.FromWire(HealthCodec.ToWire(report), ref checks).Term);
        Assert.Null(checks.Problem);
    }

    [Fact]
    public void A_non_canonical_encoding_of_an_empty_batch_is_refused()
    {
        var wire = new Wire.AppendEntriesRequest { Term = 1, Tail = ByteString.CopyFrom(EntryBatch.Empty.Encoded.Span) };

        AssertRefused(Samples.TypeOf<AppendEntriesRequest>(), wire.ToByteArray(), "entries are malformed");
    }

    [Fact]
    public void Proposals_whose_lengths_do_not_add_up_are_refused()
    {
        var wire = new Wire.ForwardProposals { Term = 1, Tail = ByteString.CopyFromUtf8("abc") };
        wire.Sessions.Add(1);
        wire.Sequences.Add(1);
        wire.Lengths.Add(4);
        AssertRefused(Samples.TypeOf<ForwardProposals>(), wire.ToByteArray(), "add up");

        wire.Lengths[0] = 3;
        wire.Sequences.Add(2);
        AssertRefused(Samples.TypeOf<ForwardProposals>(), wire.ToByteArray(), "differ in length");
    }

    [Fact]
    public void Lists_that_are_too_long_are_refused_by_the_receiver_and_never_sent()
    {
        var wire = new Wire.ForwardRefused { Term = 1, ProposedFor = 1, Reason = 1 };
        wire.Sessions.AddRange(new ulong[ForwardingCodec.MaxProposals + 1]);
        wire.Sequences.AddRange(new ulong[ForwardingCodec.MaxProposals + 1]);
        AssertRefused(Samples.TypeOf<ForwardRefused>(), wire.ToByteArray(), "too many");

        var message = new ForwardRefused(new Term(1), new Term(1), new ProposalId[ForwardingCodec.MaxProposals + 1], ProposalRefusal.Busy);
        Assert.Throws<InvariantViolationException>(() => PeerMessageCodec.Encode(message));
    }

    private static RaftMessage Find(string name) => Samples.Messages.Single(sample => sample.Name == name).Message;

    private static AppendEntriesRequest Append(long term, EntryId previous, LogEntry entry) =>
        new(new Term(term), previous, new EntryBatch([entry]), LogIndex.Zero);

    private static InstallSnapshotRequest Snapshot() =>
        (InstallSnapshotRequest)Find("InstallSnapshotRequest");

    private static void AssertRefused(byte type, byte[] body, string expectedProblem)
    {
        Assert.False(PeerMessageCodec.TryDecode(type, body, out var message, out var problem));
        Assert.Null(message);
        Assert.Contains(expectedProblem, problem, StringComparison.Ordinal);
    }
}
