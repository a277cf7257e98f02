using System.Collections.Immutable;
using Google.Protobuf;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Remoting.Codec;

/// <summary>Encodes and decodes the reports in which nodes tell each other how healthy they are.</summary>
internal static class HealthCodec
{
    /// <summary>
    /// The largest timestamp that is accepted, which falls in the year 5138. This limit prevents overflow in calculations with timestamps.
    /// </summary>
    private const long LatestTime = 100_000_000_000_000;

    private const VotingPart AllParts = VotingPart.Voter | VotingPart.OutgoingVoter;

    public static Wire.ConditionReport ToWire(ConditionReport message)
    {
        var wire = new Wire.ConditionReport { Term = message.Term.Value, Journal = (uint)message.Journal };
        wire.OutOfReach.AddRange(message.OutOfReach.Select(id => id.Value));
        return wire;
    }

    public static ConditionReport FromWire(Wire.ConditionReport wire, ref FieldChecks checks)
    {
        checks.Require(
            wire.Journal is >= (uint)JournalCondition.TakesWrites and <= (uint)JournalCondition.DiskStalls,
            "it says something of the journal that this version does not know");
        var outOfReach = wire.OutOfReach.Select(id => new NodeId(id));

        // The term is zero if the sender has not stored a term yet, as in a replica that no leader has contacted.
        return new ConditionReport(new Term(checks.Number(wire.Term, "the term")), (JournalCondition)wire.Journal, [.. outOfReach]);
    }

    public static Wire.HealthReport ToWire(HealthReport message)
    {
        var wire = new Wire.HealthReport
        {
            Term = message.Term.Value,
            LogTime = message.LogTime,
            Parts = ByteString.CopyFrom([.. message.Members.Select(member => (byte)member.Part)]),
            Standings = ByteString.CopyFrom([.. message.Members.Select(member => (byte)member.Standing)]),
        };
        wire.Members.AddRange(message.Members.Select(member => member.Member.Value));
        wire.BrokenLinks.AddRange(message.BrokenLinks.SelectMany(link => new[] { link.One.Value, link.Other.Value }));
        return wire;
    }

    public static HealthReport? FromWire(Wire.HealthReport wire, ref FieldChecks checks)
    {
        var term = checks.PositiveTerm(wire.Term);
        var count = wire.Members.Count;
        checks.Require(wire.Parts.Length == count && wire.Standings.Length == count, "its lists differ in length");
        checks.Require(wire.Parts.All(part => part <= (byte)AllParts), "a member has a part that this version does not know");
        checks.Require(
            wire.Standings.All(standing => standing <= (byte)MemberStanding.LagsBehind),
            "a member has a standing that this version does not know");
        checks.Require(wire.BrokenLinks.Count % 2 == 0, "a link has one end");
        checks.Require(wire.LogTime is >= 0 and <= LatestTime, "no clock shows its time");
        if (checks.Problem is not null)
        {
            return null;
        }

        var members = wire.Members.Select(
            (id, i) => new MemberReport(new NodeId(id), (VotingPart)wire.Parts[i], (MemberStanding)wire.Standings[i]));
        var links = wire.BrokenLinks.Chunk(2).Select(ends => new BrokenLink(new NodeId(ends[0]), new NodeId(ends[1])));
        return new HealthReport(term, [.. members], [.. links]) { LogTime = wire.LogTime };
    }
}
