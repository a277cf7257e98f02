using System.Collections.Immutable;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Keva.Node.Memory;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Transport.Codec;

/// <summary>Encodes and decodes the health reports that nodes exchange.</summary>
internal static class HealthCodec
{
    /// <summary>
    /// The largest timestamp that is accepted, which falls in the year 5138. This limit prevents overflow in calculations with timestamps.
    /// </summary>
    private const long MaxTimestamp = 100_000_000_000_000;

    // No node has this much memory, and sums of such sizes cannot overflow.
    private const long MaxSize = 1L << 56;

    private const VotingPart AllParts = VotingPart.Voter | VotingPart.OutgoingVoter;

    public static Wire.ConditionReport ToWire(ConditionReport message)
    {
        var wire = new Wire.ConditionReport
        {
            Term = message.Term.Value,
            Journal = (uint)message.Journal,
            UsedBytes = message.Capacity?.UsedBytes ?? 0,
            MaxBytes = message.Capacity?.MaxBytes ?? 0,
            GroupBytes = message.GroupBytes,
            EvictionFloor = message.EvictionFloor,
            EvictPrefixes = message.EvictPrefixes,
            ClockIsOff = message.IsClockOff,
            IsStopping = message.IsStopping,
            Groups = { message.Groups.Select(size => size.Group.Value) },
            GroupSizes = { message.Groups.Select(size => size.UsedBytes) },
            QuotaPrefixes = { message.Quotas.Select(quota => quota.Prefix) },
            QuotaMaxBytes = { message.Quotas.Select(quota => quota.Capacity.MaxBytes) },
            QuotaUsedBytes = { message.Quotas.Select(quota => quota.Capacity.UsedBytes) },
            QuotaGroupBytes = { message.Quotas.Select(quota => quota.GroupBytes) },
        };
        wire.OutOfReach.AddRange(message.OutOfReach.Select(id => id.Value));
        return wire;
    }

    public static ConditionReport FromWire(Wire.ConditionReport wire, ref FieldChecks checks)
    {
        checks.Require(
            wire.Journal is >= (uint)JournalCondition.TakesWrites and <= (uint)JournalCondition.DiskStalls,
            "it says something of the journal that this version does not know");
        checks.Require(IsSize(wire.GroupBytes) && IsSize(wire.EvictionFloor), "a size is out of range");
        var outOfReach = wire.OutOfReach.Select(id => new NodeId(id));

        // The term is zero if the sender has not stored a term yet, as in a replica that no leader has contacted.
        return new ConditionReport(new Term(checks.Number(wire.Term, "the term")), (JournalCondition)wire.Journal, [.. outOfReach])
        {
            Capacity = DecodeCapacity(wire.UsedBytes, wire.MaxBytes, ref checks),
            GroupBytes = wire.GroupBytes,
            EvictionFloor = wire.EvictionFloor,
            EvictPrefixes = wire.EvictPrefixes,
            IsClockOff = wire.ClockIsOff,
            IsStopping = wire.IsStopping,
            Groups = DecodeSizes(wire.Groups, wire.GroupSizes, ref checks),
            Quotas = DecodeQuotas(wire, ref checks),
        };
    }

    public static Wire.HealthReport ToWire(HealthReport message)
    {
        var wire = new Wire.HealthReport
        {
            Term = message.Term.Value,
            LogTime = message.LogTime,
            Parts = ByteString.CopyFrom([.. message.Members.Select(member => (byte)member.Part)]),
            Standings = ByteString.CopyFrom([.. message.Members.Select(member => (byte)member.Standing)]),
            StoppingMembers = { message.Members.Where(member => member.IsStopping).Select(member => member.Member.Value) },
            LimitedMembers = { message.Capacities.Select(one => one.Member.Value) },
            UsedBytes = { message.Capacities.Select(one => one.Capacity.UsedBytes) },
            MaxBytes = { message.Capacities.Select(one => one.Capacity.MaxBytes) },
            Groups = { message.Groups.Select(size => size.Group.Value) },
            GroupSizes = { message.Groups.Select(size => size.UsedBytes) },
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
        var stopping = wire.StoppingMembers.ToHashSet();
        checks.Require(wire.StoppingMembers.SequenceEqual(wire.Members.Where(stopping.Contains)), "its lists of members do not match");
        checks.Require(wire.BrokenLinks.Count % 2 == 0, "a link has one end");
        checks.Require(wire.LogTime is >= 0 and <= MaxTimestamp, "no clock shows its time");
        checks.Require(
            wire.UsedBytes.Count == wire.LimitedMembers.Count && wire.MaxBytes.Count == wire.LimitedMembers.Count,
            "its lists differ in length");
        checks.Require(wire.UsedBytes.All(IsSize) && wire.MaxBytes.All(IsSize), "a size is out of range");
        var groups = DecodeSizes(wire.Groups, wire.GroupSizes, ref checks);
        if (checks.Problem is not null)
        {
            return null;
        }

        var members = wire.Members.Select(
            (id, i) => new MemberReport(new NodeId(id), (VotingPart)wire.Parts[i], (MemberStanding)wire.Standings[i])
            {
                IsStopping = stopping.Contains(id),
            });
        var links = wire.BrokenLinks.Chunk(2).Select(ends => new BrokenLink(new NodeId(ends[0]), new NodeId(ends[1])));
        var capacities = wire.LimitedMembers.Select(
            (id, i) => new MemberCapacity(new NodeId(id), new NodeCapacity(wire.UsedBytes[i], wire.MaxBytes[i])));
        return new HealthReport(term, [.. members], [.. links]) { LogTime = wire.LogTime, Capacities = [.. capacities], Groups = groups };
    }

    /// <summary>Returns null if the sender has no limit.</summary>
    public static NodeCapacity? DecodeCapacity(long used, long max, ref FieldChecks checks)
    {
        checks.Require(IsSize(used) && IsSize(max), "a size is out of range");
        checks.Require(max > 0 || used == 0, "it gives a use without a limit");
        return max == 0 ? null : new NodeCapacity(used, max);
    }

    private static bool IsSize(long bytes) => bytes is >= 0 and <= MaxSize;

    private static ImmutableArray<QuotaReport> DecodeQuotas(Wire.ConditionReport wire, ref FieldChecks checks)
    {
        RepeatedField<long>[] sizes = [wire.QuotaMaxBytes, wire.QuotaUsedBytes, wire.QuotaGroupBytes];
        checks.Require(sizes.All(list => list.Count == wire.QuotaPrefixes.Count), "its lists differ in length");
        checks.Require(sizes.All(list => list.All(IsSize)), "a size is out of range");
        checks.Require(
            wire.QuotaPrefixes.Count <= Quota.MaxCount && wire.QuotaPrefixes.All(Quota.IsValidPrefix),
            "it has quotas that no node can have");
        return checks.Problem is null ? [.. wire.QuotaPrefixes.Select(ReportOf)] : [];

        QuotaReport ReportOf(string prefix, int i) =>
            new(prefix, new NodeCapacity(wire.QuotaUsedBytes[i], wire.QuotaMaxBytes[i]), wire.QuotaGroupBytes[i]);
    }

    private static ImmutableArray<GroupSize> DecodeSizes(RepeatedField<uint> groups, RepeatedField<long> sizes, ref FieldChecks checks)
    {
        checks.Require(groups.Count == sizes.Count, "its lists differ in length");
        checks.Require(sizes.All(IsSize), "a size is out of range");
        return [.. groups.Zip(sizes, (group, size) => new GroupSize(new GroupId(group), size))];
    }
}
