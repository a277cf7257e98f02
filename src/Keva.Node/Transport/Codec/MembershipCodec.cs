using System.Collections.Immutable;
using Google.Protobuf.Collections;
using Keva.Node.Base.Text;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Raft.Messages;

namespace Keva.Node.Transport.Codec;

/// <summary>Encodes and decodes the requests to change the members or the leader.</summary>
internal static class MembershipCodec
{
    /// <summary>The maximum number of members in each of the lists in a membership change.</summary>
    public const int MaxMembers = 1_000;

    public static Wire.ForwardChange ToWire(ForwardChange message)
    {
        var change = message.Change;
        Invariant.Check(
            change.Put.Length <= MaxMembers && change.Promote.Length <= MaxMembers && change.Remove.Length <= MaxMembers,
            "a change contains no more members than a receiver accepts");
        var wire = new Wire.ForwardChange { Term = message.Term.Value, RequestId = message.RequestId, MinVoters = (uint)change.MinVoters };
        wire.Put.AddRange(change.Put.Select(member => new Wire.Member
        {
            Id = member.Id.Value,
            Name = member.Name,
            PeerAddress = member.PeerAddress,
            HttpAddress = member.HttpAddress,
        }));
        wire.Promote.AddRange(change.Promote.Select(id => id.Value));
        wire.Remove.AddRange(change.Remove.Select(id => id.Value));
        return wire;
    }

    public static ForwardChange FromWire(Wire.ForwardChange wire, ref FieldChecks checks)
    {
        checks.Require(
            wire.Put.Count <= MaxMembers && wire.Promote.Count <= MaxMembers && wire.Remove.Count <= MaxMembers,
            "it has too many members");
        checks.Require(wire.Put.Count + wire.Promote.Count + wire.Remove.Count > 0, "it changes nothing");
        checks.Require(wire.MinVoters <= MaxMembers, "it asks for too many voters");
        var put = ImmutableArray.CreateBuilder<RaftMember>();
        for (var i = 0; i < wire.Put.Count && checks.Problem is null; i++)
        {
            put.Add(FromWire(wire.Put[i], ref checks));
        }

        checks.Require(put.Select(member => member.Id).Distinct().Count() == put.Count, "a member is named twice");
        return new ForwardChange(
            checks.PositiveTerm(wire.Term),
            checks.Number(wire.RequestId, "the request's number"),
            new ConfigurationChange(put.ToImmutable(), Ids(wire.Promote), Ids(wire.Remove)) { MinVoters = (int)wire.MinVoters });
    }

    public static Wire.ForwardChangeAnswer ToWire(ForwardChangeAnswer message) => new()
    {
        Term = message.Term.Value,
        RequestId = message.RequestId,
        Refusal = (uint)message.Refusal,
        Problem = PrintableText.Sanitize(message.Problem),
        Complete = message.IsComplete,
    };

    public static ForwardChangeAnswer FromWire(Wire.ForwardChangeAnswer wire, ref FieldChecks checks)
    {
        checks.Require(wire.Refusal <= (uint)ConfigurationRefusal.Invalid, "it gives a reason that this version does not know");
        checks.Require(
            string.Equals(wire.Problem, PrintableText.Sanitize(wire.Problem), StringComparison.Ordinal), "its sentence cannot be printed");
        return new ForwardChangeAnswer(
            checks.PositiveTerm(wire.Term),
            checks.Number(wire.RequestId, "the request's number"),
            (ConfigurationRefusal)wire.Refusal,
            wire.Problem,
            wire.Complete);
    }

    public static Wire.ForwardTransfer ToWire(ForwardTransfer message) =>
        new() { Term = message.Term.Value, Target = message.Target.Value };

    public static ForwardTransfer FromWire(Wire.ForwardTransfer wire, ref FieldChecks checks) =>
        new(checks.PositiveTerm(wire.Term), new NodeId(wire.Target));

    public static Wire.MembershipEnded ToWire(MembershipEnded message) =>
        new() { Term = message.Term.Value, EntryTerm = message.AsOf.Term.Value, EntryIndex = message.AsOf.Index.Value };

    public static MembershipEnded FromWire(Wire.MembershipEnded wire, ref FieldChecks checks)
    {
        var term = checks.PositiveTerm(wire.Term);
        return new MembershipEnded(term, checks.Entry(wire.EntryIndex, wire.EntryTerm, term, "the committed entry"));
    }

    private static RaftMember FromWire(Wire.Member wire, ref FieldChecks checks)
    {
        checks.Require(wire.Id != 0, "a member has no id");
        checks.Require(wire.Name.Length > 0, "a member has no name");
        checks.Text(wire.Name, "name of a member", PrintableText.MaxNameBytes);
        checks.Text(wire.PeerAddress, "peer address of a member", PrintableText.MaxAddressBytes);
        checks.Text(wire.HttpAddress, "HTTP address of a member", PrintableText.MaxAddressBytes);
        return new RaftMember(new NodeId(wire.Id), wire.Name, wire.PeerAddress, wire.HttpAddress);
    }

    private static ImmutableArray<NodeId> Ids(RepeatedField<ulong> ids) => [.. ids.Select(id => new NodeId(id))];
}
