using Google.Protobuf.Collections;
using Keva.Node.Memory;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Transport.Codec;

/// <summary>Encodes and decodes the messages about forwarded proposals.</summary>
internal static class ForwardingCodec
{
    /// <summary>The maximum number of proposals that one message may contain.</summary>
    public const int MaxProposals = 65_536;

    public static (Wire.ForwardProposals Head, ReadOnlyMemory<byte> Tail) ToWire(ForwardProposals message)
    {
        CheckCount(message.Proposals.Count);
        var wire = new Wire.ForwardProposals { Term = message.Term.Value, After = message.After };
        wire.Sessions.Capacity = wire.Sequences.Capacity = wire.Lengths.Capacity = message.Proposals.Count;
        var total = 0;
        foreach (var proposal in message.Proposals)
        {
            wire.Sessions.Add(proposal.Id.Session);
            wire.Sequences.Add(proposal.Id.Sequence);
            wire.Lengths.Add((uint)proposal.Payload.Length);
            total = checked(total + proposal.Payload.Length);
        }

        return (wire, Concatenate(message.Proposals, total));
    }

    public static ForwardProposals? FromWire(Wire.ForwardProposals wire, ReadOnlyMemory<byte> tail, ref FieldChecks checks)
    {
        var term = checks.PositiveTerm(wire.Term);
        var after = checks.Reading(wire.After);
        var count = wire.Lengths.Count;
        checks.Require(count <= MaxProposals, "it has too many proposals");
        checks.Require(wire.Sessions.Count == count && wire.Sequences.Count == count, "its lists differ in length");
        checks.Require(SumsTo(wire.Lengths, tail.Length), "its payloads do not add up");
        if (checks.Problem is not null)
        {
            return null;
        }

        var proposals = new Proposal[count];
        var offset = 0;
        for (var i = 0; i < count; i++)
        {
            var length = (int)wire.Lengths[i];
            proposals[i] = new Proposal(new ProposalId(wire.Sessions[i], wire.Sequences[i]), tail.Slice(offset, length));
            offset += length;
        }

        return new ForwardProposals(term, proposals) { After = after };
    }

    public static Wire.ForwardRefused ToWire(ForwardRefused message)
    {
        CheckCount(message.Proposals.Count);
        var wire = new Wire.ForwardRefused
        {
            Term = message.Term.Value,
            Reason = (uint)message.Reason,
            ProposedFor = message.ProposedFor.Value,
            Fullest = message.Fullest?.Member.Value ?? 0,
            UsedBytes = message.Fullest?.Capacity.UsedBytes ?? 0,
            MaxBytes = message.Fullest?.Capacity.MaxBytes ?? 0,
            QuotaPrefix = message.QuotaPrefix,
        };
        wire.Sessions.Capacity = wire.Sequences.Capacity = message.Proposals.Count;
        foreach (var id in message.Proposals)
        {
            wire.Sessions.Add(id.Session);
            wire.Sequences.Add(id.Sequence);
        }

        return wire;
    }

    public static ForwardRefused? FromWire(Wire.ForwardRefused wire, ref FieldChecks checks)
    {
        var term = checks.PositiveTerm(wire.Term);
        var proposedFor = checks.PositiveTerm(wire.ProposedFor);
        var count = wire.Sessions.Count;
        checks.Require(count <= MaxProposals, "it has too many proposals");
        checks.Require(wire.Sequences.Count == count, "its lists differ in length");
        checks.Require(
            wire.Reason is >= (uint)ProposalRefusal.NotLeader and <= (uint)ProposalRefusal.StoreFull,
            "it gives a reason that this version does not know");
        var capacity = HealthCodec.DecodeCapacity(wire.UsedBytes, wire.MaxBytes, ref checks);
        checks.Require(capacity is not null || wire.Fullest == 0, "it names a member without a limit");
        checks.Require(wire.QuotaPrefix.Length == 0 || Quota.IsValidPrefix(wire.QuotaPrefix), "it names a prefix that no quota can have");
        if (checks.Problem is not null)
        {
            return null;
        }

        var ids = new ProposalId[count];
        for (var i = 0; i < count; i++)
        {
            ids[i] = new ProposalId(wire.Sessions[i], wire.Sequences[i]);
        }

        return new ForwardRefused(term, proposedFor, ids, (ProposalRefusal)wire.Reason)
        {
            Fullest = capacity is { } known ? new MemberCapacity(new NodeId(wire.Fullest), known) : null,
            QuotaPrefix = wire.QuotaPrefix,
        };
    }

    public static Wire.ForwardBarrier ToWire(ForwardBarrier message) =>
        new() { Term = message.Term.Value, Session = message.Last.Session, Sequence = message.Last.Sequence };

    public static ForwardBarrier FromWire(Wire.ForwardBarrier wire, ref FieldChecks checks) =>
        new(checks.PositiveTerm(wire.Term), new ProposalId(wire.Session, wire.Sequence));

    public static Wire.ForwardBarrierSet ToWire(ForwardBarrierSet message) => new()
    {
        Term = message.Term.Value,
        Session = message.Last.Session,
        Sequence = message.Last.Sequence,
        Index = message.Index.Value,
    };

    public static ForwardBarrierSet FromWire(Wire.ForwardBarrierSet wire, ref FieldChecks checks) =>
        new(checks.PositiveTerm(wire.Term), new ProposalId(wire.Session, wire.Sequence), checks.Index(wire.Index, "the index"));

    private static void CheckCount(int count) =>
        Invariant.Check(count <= MaxProposals, "a message contains no more proposals than a receiver accepts");

    private static ReadOnlyMemory<byte> Concatenate(IReadOnlyList<Proposal> proposals, int total)
    {
        if (proposals.Count == 1)
        {
            return proposals[0].Payload;
        }

        var all = new byte[total];
        var offset = 0;
        foreach (var proposal in proposals)
        {
            proposal.Payload.Span.CopyTo(all.AsSpan(offset));
            offset += proposal.Payload.Length;
        }

        return all;
    }

    private static bool SumsTo(RepeatedField<uint> lengths, int total)
    {
        var sum = 0L;
        foreach (var length in lengths)
        {
            sum += length;
        }

        return sum == total;
    }
}
