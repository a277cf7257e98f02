using Keva.Raft;
using Keva.Raft.Log;
using Keva.Raft.Messages;

namespace Keva.Node.Transport.Codec;

/// <summary>Encodes and decodes heartbeats, and the messages that replicate the log.</summary>
internal static class ReplicationCodec
{
    public static Wire.HeartbeatRequest ToWire(HeartbeatRequest message) => new()
    {
        Term = message.Term.Value,
        CommitIndex = message.CommitIndex.Value,
        Round = message.Round,
        HashIndex = message.StateHash.Index.Value,
        HashHigh = (ulong)(message.StateHash.Hash >> 64),
        HashLow = (ulong)message.StateHash.Hash,
        Reading = message.Reading,
        TermIdentity = message.TermIdentity,
    };

    public static HeartbeatRequest FromWire(Wire.HeartbeatRequest wire, ref FieldChecks checks) => new(
        checks.PositiveTerm(wire.Term),
        checks.Index(wire.CommitIndex, "the commit index"),
        checks.Number(wire.Round, "the round"),
        checks.StateHash(wire.HashIndex, wire.HashHigh, wire.HashLow))
    {
        Reading = checks.Reading(wire.Reading),
        TermIdentity = wire.TermIdentity,
    };

    public static Wire.HeartbeatResponse ToWire(HeartbeatResponse message) => new()
    {
        Term = message.Term.Value,
        Round = message.Round,
        AppliedIndex = message.AppliedIndex.Value,
        HashIndex = message.StateHash.Index.Value,
        HashHigh = (ulong)(message.StateHash.Hash >> 64),
        HashLow = (ulong)message.StateHash.Hash,
        CanPersist = message.CanPersist,
        LeaseTime = message.LeaseTime.Ticks / TimeSpan.TicksPerMicrosecond,
        Reading = message.Reading,
    };

    public static HeartbeatResponse FromWire(Wire.HeartbeatResponse wire, ref FieldChecks checks) => new(
        checks.PositiveTerm(wire.Term),
        checks.Number(wire.Round, "the round"),
        checks.Index(wire.AppliedIndex, "the applied index"),
        checks.StateHash(wire.HashIndex, wire.HashHigh, wire.HashLow),
        wire.CanPersist,
        checks.Duration(wire.LeaseTime, "the lease time"))
    {
        Reading = checks.Reading(wire.Reading),
    };

    public static Wire.CommitNotice ToWire(CommitNotice message) => new()
    {
        Term = message.Term.Value,
        CommitIndex = message.CommitIndex.Value,
        TermIdentity = message.TermIdentity,
    };

    public static CommitNotice FromWire(Wire.CommitNotice wire, ref FieldChecks checks) => new(
        checks.PositiveTerm(wire.Term),
        checks.Index(wire.CommitIndex, "the commit index"))
    {
        TermIdentity = wire.TermIdentity,
    };

    public static (Wire.AppendEntriesRequest Head, ReadOnlyMemory<byte> Tail) ToWire(AppendEntriesRequest message) => (
        new Wire.AppendEntriesRequest
        {
            Term = message.Term.Value,
            PreviousIndex = message.Previous.Index.Value,
            PreviousTerm = message.Previous.Term.Value,
            CommitIndex = message.CommitIndex.Value,
            TermIdentity = message.TermIdentity,
        },
        message.Entries.IsEmpty ? default : message.Entries.Encoded);

    public static AppendEntriesRequest FromWire(Wire.AppendEntriesRequest wire, ReadOnlyMemory<byte> tail, ref FieldChecks checks)
    {
        var term = checks.PositiveTerm(wire.Term);
        var previous = checks.Entry(wire.PreviousIndex, wire.PreviousTerm, term, "the previous entry");
        var entries = EntryBatch.Empty;
        if (!tail.IsEmpty)
        {
            checks.Require(EntryBatch.TryDecode(tail, out entries) && !entries.IsEmpty, "the entries are malformed");
            CheckEntries(entries, previous, term, ref checks);
        }

        return new AppendEntriesRequest(term, previous, entries, checks.Index(wire.CommitIndex, "the commit index"))
        {
            TermIdentity = wire.TermIdentity,
        };
    }

    public static Wire.AppendEntriesAccepted ToWire(AppendEntriesAccepted message) => new()
    {
        Term = message.Term.Value,
        MatchIndex = message.MatchIndex.Value,
        AwaitsCommit = message.AwaitsCommit,
    };

    public static AppendEntriesAccepted FromWire(Wire.AppendEntriesAccepted wire, ref FieldChecks checks) =>
        new(checks.PositiveTerm(wire.Term), checks.Index(wire.MatchIndex, "the match index")) { AwaitsCommit = wire.AwaitsCommit };

    public static Wire.AppendEntriesRejected ToWire(AppendEntriesRejected message) => new()
    {
        Term = message.Term.Value,
        RejectedPrevious = message.RejectedPrevious.Value,
        HintIndex = message.Hint.Index.Value,
        HintTerm = message.Hint.Term.Value,
        LastIndex = message.LastIndex.Value,
    };

    public static AppendEntriesRejected FromWire(Wire.AppendEntriesRejected wire, ref FieldChecks checks)
    {
        var term = checks.PositiveTerm(wire.Term);
        var message = new AppendEntriesRejected(
            term,
            checks.Index(wire.RejectedPrevious, "the rejected index"),
            checks.Entry(wire.HintIndex, wire.HintTerm, term, "the hint"),
            checks.Index(wire.LastIndex, "the last index"));
        checks.Require(message.Hint.Index <= message.RejectedPrevious, "the hint lies behind the rejected index");
        checks.Require(message.Hint.Index <= message.LastIndex, "the hint lies behind the end of the log");
        return message;
    }

    private static void CheckEntries(EntryBatch entries, EntryId previous, Term term, ref FieldChecks checks)
    {
        if (entries.IsEmpty)
        {
            return;
        }

        checks.Require(entries.First.Index - 1 == previous.Index, "the entries do not follow the previous entry");
        checks.Require(entries.First.Term >= previous.Term, "the entries are of an earlier term than the previous entry");
        checks.Require(entries.Last.Term <= term, "the entries are of a later term than the message");
        checks.Index(entries.Last.Index.Value, "the last entry's index");
        foreach (ref readonly var entry in entries.Entries)
        {
            if (entry.Kind == EntryKind.Configuration)
            {
                checks.Configuration(entry.Payload.Span);
            }
        }
    }
}
