using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Keva.Node.Base;
using Keva.Node.Base.Text;
using Keva.Node.Contracts;
using Keva.Node.Security.Tls;
using Keva.Node.Transport.Tcp;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Store.Commands;

namespace Keva.Node.Transport.Codec;

/// <summary>
/// Encodes and decodes the messages that nodes exchange before they agree on a protocol version: the handshake, and the refusal with its
/// reason. Readers skip unknown fields, so that later versions can add some.
/// </summary>
internal static class GreetingCodec
{
    private static readonly MessageParser<Wire.Greeting> GreetingParser = Wire.Greeting.Parser.WithDiscardUnknownFields(true);
    private static readonly MessageParser<Wire.Refusal> RefusalParser = Wire.Refusal.Parser.WithDiscardUnknownFields(true);

    public static byte[] Encode(PeerHello hello, PeerLane lane, ConnectionPurpose purpose = default)
    {
        var wire = new Wire.Greeting
        {
            ClusterName = hello.ClusterName,
            ClusterId = hello.Cluster.Value,
            NodeId = hello.Node.Value,
            Name = hello.Name,
            PeerAddress = hello.PeerAddress,
            HttpAddress = hello.HttpAddress,
            SoftwareVersion = hello.SoftwareVersion,
            Lane = (Wire.Lane)(lane + 1),
            FounderSet = hello.FounderSet.Value,
            CommandVersion = hello.CommandVersion == CommandVersions.First ? 0 : (uint)hello.CommandVersion,
            WantedCommandVersion = (uint)(hello.WantedCommandVersion ?? 0),
            Tls = (uint)hello.Tls,
            Abilities = (ulong)hello.Abilities,
            Purpose = (uint)purpose.Kind,
            LaneId = purpose.LaneId,
            RelayId = purpose.Relay.Value,
            TargetId = purpose.Target.Value,
            CalleeId = hello.Callee.Value,
            KeyProofLow = (ulong)(hello.KeyProof & ulong.MaxValue),
            KeyProofHigh = (ulong)(hello.KeyProof >> 64),
        };
        if (hello.FirstConfiguration is { } configuration)
        {
            wire.FirstConfiguration = UnsafeByteOperations.UnsafeWrap(ClusterConfigurationCodec.Encode(configuration));
        }

        return wire.ToByteArray();
    }

    public static bool TryDecode(
        ReadOnlySpan<byte> body, [NotNullWhen(true)] out PeerHello? hello, out PeerLane lane, out string problem) =>
        TryDecode(body, out hello, out lane, out _, out problem);

    public static bool TryDecode(
        ReadOnlySpan<byte> body,
        [NotNullWhen(true)] out PeerHello? hello,
        out PeerLane lane,
        out ConnectionPurpose purpose,
        out string problem)
    {
        purpose = default;
        hello = null;
        lane = PeerLane.Control;
        Wire.Greeting wire;
        try
        {
            wire = GreetingParser.ParseFrom(body);
        }
        catch (InvalidProtocolBufferException)
        {
            problem = "malformed greeting: it is not a protobuf message";
            return false;
        }

        var commandVersion = Math.Max(CommandVersions.First, (int)wire.CommandVersion);
        var checks = new FieldChecks();
        checks.Text(wire.ClusterName, "cluster name", PrintableText.MaxNameBytes);
        checks.Text(wire.Name, "node name", PrintableText.MaxNameBytes);
        checks.Text(wire.PeerAddress, "peer address", PrintableText.MaxAddressBytes);
        checks.Text(wire.HttpAddress, "HTTP address", PrintableText.MaxAddressBytes);
        checks.Text(wire.SoftwareVersion, "software version", PrintableText.MaxNameBytes);
        checks.Require(wire.ClusterName.Length > 0, "the cluster name is missing");
        checks.Require(wire.Name.Length > 0, "the node name is missing");
        checks.Require(NodeName.Validate(wire.Name) is null, $"the node name must be {NodeName.Rule}");
        checks.Require(wire.NodeId != 0, "the node id is missing");
        checks.Require(wire.CommandVersion <= ushort.MaxValue, "the version of commands is out of range");
        checks.Require(wire.WantedCommandVersion <= commandVersion, "the node wants a command version that it cannot read");
        checks.Require(wire.Lane is Wire.Lane.Control or Wire.Lane.Bulk or Wire.Lane.Actors, "the lane is missing or unknown");
        checks.Require(wire.Purpose <= (uint)PurposeKind.Splice, "the purpose is unknown");
        var configuration = wire.HasFirstConfiguration ? checks.Configuration(wire.FirstConfiguration.Span) : null;
        if (checks.Problem is not null)
        {
            problem = $"malformed greeting: {checks.Problem}";
            return false;
        }

        problem = "";
        lane = (PeerLane)(wire.Lane - 1);
        purpose = new ConnectionPurpose((PurposeKind)wire.Purpose, wire.LaneId, new NodeId(wire.RelayId), new NodeId(wire.TargetId));
        hello = new PeerHello(
            wire.ClusterName,
            new ClusterId(wire.ClusterId),
            new NodeId(wire.NodeId),
            wire.Name,
            wire.PeerAddress,
            wire.HttpAddress,
            wire.SoftwareVersion,
            configuration)
        {
            FounderSet = new FounderSet(wire.FounderSet),
            CommandVersion = commandVersion,
            WantedCommandVersion = wire.WantedCommandVersion == 0 ? null : (int)wire.WantedCommandVersion,

            // A later release may have more TLS modes. Treat them as Required, because they are at least as strict.
            Tls = (TlsMode)Math.Min(wire.Tls, (uint)TlsMode.Required),
            Abilities = (NodeAbilities)wire.Abilities,
            Callee = new NodeId(wire.CalleeId),
            KeyProof = new UInt128(wire.KeyProofHigh, wire.KeyProofLow),
        };
        return true;
    }

    public static byte[] EncodeRefusal(string reason) => new Wire.Refusal { Reason = PrintableText.Sanitize(reason) }.ToByteArray();

    /// <summary>Returns the reason in a refusal, sanitized so that it can be logged.</summary>
    public static string DecodeRefusal(ReadOnlySpan<byte> body)
    {
        try
        {
            return PrintableText.Sanitize(RefusalParser.ParseFrom(body).Reason);
        }
        catch (InvalidProtocolBufferException)
        {
            return "for an unreadable reason";
        }
    }
}
