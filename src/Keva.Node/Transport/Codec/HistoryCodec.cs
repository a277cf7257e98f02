using Google.Protobuf;
using Keva.Raft;
using Keva.Raft.History;
using Keva.Raft.Messages;

namespace Keva.Node.Transport.Codec;

/// <summary>Encodes and decodes the messages about old directories and differing histories.</summary>
internal static class HistoryCodec
{
    public static Wire.HistoryProbe ToWire(HistoryProbe message) => new()
    {
        Term = message.Term.Value,
        Number = message.Number,
        CommittedIndex = message.Committed.Index.Value,
        CommittedTerm = message.Committed.Term.Value,
        DisputedHashIndex = message.DisputedHash.Value,
        WantsTerms = true,
    };

    public static HistoryProbe FromWire(Wire.HistoryProbe wire, ref FieldChecks checks)
    {
        var term = checks.PositiveTerm(wire.Term);
        checks.Require(wire.WantsTerms, "it does not ask for the terms");
        return new HistoryProbe(
            term,
            wire.Number,
            checks.Entry(wire.CommittedIndex, wire.CommittedTerm, term, "the committed entry"),
            checks.Index(wire.DisputedHashIndex, "the state hash's index"));
    }

    public static Wire.HistoryAnswer ToWire(HistoryAnswer message) => new()
    {
        Term = message.Term.Value,
        Number = message.Number,
        AcknowledgedIndex = message.Acknowledged.Index.Value,
        AcknowledgedTerm = message.Acknowledged.Term.Value,
        LacksCommitted = message.LacksCommitted,
        IsHashConfirmed = message.IsHashConfirmed,
        IsEstablished = message.IsEstablished,
        Terms = UnsafeByteOperations.UnsafeWrap(message.Terms.Encode()),
    };

    public static HistoryAnswer FromWire(Wire.HistoryAnswer wire, ref FieldChecks checks)
    {
        var term = checks.PositiveTerm(wire.Term);
        var acknowledged = new EntryId(
            checks.Index(wire.AcknowledgedIndex, "the acknowledged index"),
            new Term(checks.Number(wire.AcknowledgedTerm, "the acknowledged term")));
        var terms = TermHistory.Decode(wire.Terms.Span);
        checks.Require(terms is not null && terms.LastTerm <= term, "the list of terms is malformed");
        return new HistoryAnswer(term, wire.Number, acknowledged, wire.LacksCommitted, wire.IsHashConfirmed, wire.IsEstablished)
        {
            Terms = terms ?? TermHistory.Empty,
        };
    }

    public static Wire.QuarantineNotice ToWire(QuarantineNotice message) => new() { Reason = (uint)message.Reason };

    public static QuarantineNotice FromWire(Wire.QuarantineNotice wire, ref FieldChecks checks)
    {
        checks.Require(
            wire.Reason is >= (uint)QuarantineReason.OldDirectory and <= (uint)QuarantineReason.StateDiffers,
            "it names a reason that this version does not know");
        return new QuarantineNotice(unchecked((QuarantineReason)wire.Reason));
    }
}
