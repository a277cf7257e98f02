using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Transport.Codec;

/// <summary>Encodes and decodes the messages that elect a leader.</summary>
internal static class ElectionCodec
{
    public static Wire.PreVoteRequest ToWire(PreVoteRequest message) => new()
    {
        Term = message.Term.Value,
        LastIndex = message.LastEntry.Index.Value,
        LastTerm = message.LastEntry.Term.Value,
    };

    public static PreVoteRequest FromWire(Wire.PreVoteRequest wire, ref FieldChecks checks)
    {
        var term = checks.PositiveTerm(wire.Term);
        return new PreVoteRequest(term, LastEntryOfCandidate(wire.LastIndex, wire.LastTerm, term, ref checks));
    }

    public static Wire.PreVoteResponse ToWire(PreVoteResponse message) => new() { Term = message.Term.Value, Granted = message.Granted };

    public static PreVoteResponse FromWire(Wire.PreVoteResponse wire, ref FieldChecks checks)
    {
        // A message that refuses a vote may have term zero, because a new server answers with its own term, which is zero.
        checks.Require(wire.Term > 0 || !wire.Granted, "the term is missing");
        return new PreVoteResponse(new Term(checks.Number(wire.Term, "the term")), wire.Granted);
    }

    public static Wire.VoteRequest ToWire(VoteRequest message) => new()
    {
        Term = message.Term.Value,
        LastIndex = message.LastEntry.Index.Value,
        LastTerm = message.LastEntry.Term.Value,
        LeadershipTransfer = message.LeadershipTransfer,
    };

    public static VoteRequest FromWire(Wire.VoteRequest wire, ref FieldChecks checks)
    {
        var term = checks.PositiveTerm(wire.Term);
        var last = LastEntryOfCandidate(wire.LastIndex, wire.LastTerm, term, ref checks);
        return new VoteRequest(term, last, wire.LeadershipTransfer);
    }

    public static Wire.VoteResponse ToWire(VoteResponse message) => new() { Term = message.Term.Value, Granted = message.Granted };

    public static VoteResponse FromWire(Wire.VoteResponse wire, ref FieldChecks checks) =>
        new(checks.PositiveTerm(wire.Term), wire.Granted);

    public static Wire.TimeoutNow ToWire(TimeoutNow message) => new() { Term = message.Term.Value };

    public static TimeoutNow FromWire(Wire.TimeoutNow wire, ref FieldChecks checks) => new(checks.PositiveTerm(wire.Term));

    // The term of a candidate is higher than all terms that the candidate has seen, so it is higher than the terms in its log (§3.4).
    private static EntryId LastEntryOfCandidate(long index, long entryTerm, Term term, ref FieldChecks checks)
    {
        var last = checks.Entry(index, entryTerm, term, "the last entry");
        checks.Require(last.Term < term, "the candidate's log has entries of the term that it stands in");
        return last;
    }
}
