using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Text;

namespace Keva.Raft.Membership;

/// <summary>
/// Encodes and decodes a Raft configuration for log entries, checkpoints and messages. Little endian:
/// <code>
/// version : byte | member count : uint16 | per member: id : uint64 | roles : byte | name | peer address | HTTP address
/// </code>
/// In format version 3, <see cref="ClusterConfiguration.CommandVersion"/> follows as a uint16. The other format versions imply command
/// version 1. The last part describes the Akka cluster (<see cref="ActorCluster"/>). Format version 2 always has this part. Format version
/// 3 has it if any bytes follow the command version:
/// <code>
/// seed | run count : uint16 | runs that are down; a run is id : uint64 | number : int32
/// </code>
/// Members and runs are in the order of their ids, so that equal configurations have equal bytes.
/// A string is <c>length : uint16 | UTF-8</c>. Roles are bits: 1 voter, 2 outgoing voter, 4 learner.
/// </summary>
internal static class ClusterConfigurationCodec
{
    private const byte WithoutActors = 1;
    private const byte WithActors = 2;
    private const byte WithCommands = 3;
    private const int RunBytes = sizeof(ulong) + sizeof(int);
    private const byte VoterBit = 1;
    private const byte OutgoingVoterBit = 2;
    private const byte LearnerBit = 4;
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    public static ReadOnlyMemory<byte> Encode(ClusterConfiguration configuration)
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream, StrictUtf8);
        var hasCommands = configuration.CommandVersion > ClusterConfiguration.FirstCommandVersion;
        var formWithoutCommands = configuration.Actors.IsNone ? WithoutActors : WithActors;
        writer.Write(hasCommands ? WithCommands : formWithoutCommands);
        writer.Write(checked((ushort)configuration.Members.Length));
        foreach (var member in configuration.Members)
        {
            writer.Write(member.Id.Value);
            var roles = (ClusterConfiguration.Has(configuration.Voters, member.Id) ? VoterBit : 0)
                | (ClusterConfiguration.Has(configuration.OutgoingVoters, member.Id) ? OutgoingVoterBit : 0)
                | (ClusterConfiguration.Has(configuration.Learners, member.Id) ? LearnerBit : 0);
            writer.Write((byte)roles);
            WriteText(writer, member.Name);
            WriteText(writer, member.PeerAddress);
            WriteText(writer, member.HttpAddress);
        }

        if (hasCommands)
        {
            writer.Write((ushort)configuration.CommandVersion);
        }

        if (!configuration.Actors.IsNone)
        {
            WriteRun(writer, configuration.Actors.Seed);
            writer.Write(checked((ushort)configuration.Actors.Downed.Length));
            foreach (var run in configuration.Actors.Downed)
            {
                WriteRun(writer, run);
            }
        }

        writer.Flush();
        return stream.ToArray();
    }

    /// <summary>Returns false unless the bytes are exactly one valid configuration.</summary>
    public static bool TryDecode(ReadOnlySpan<byte> bytes, out ClusterConfiguration configuration)
    {
        configuration = ClusterConfiguration.Empty;
        if (bytes.Length < 3 || bytes[0] is not (WithoutActors or WithActors or WithCommands))
        {
            return false;
        }

        var form = bytes[0];
        var count = BinaryPrimitives.ReadUInt16LittleEndian(bytes[1..]);
        bytes = bytes[3..];
        var members = new List<RaftMember>();
        var voters = new List<NodeId>();
        var outgoingVoters = new List<NodeId>();
        var learners = new List<NodeId>();
        for (var i = 0; i < count; i++)
        {
            if (!TryReadMember(ref bytes, out var member, out var roles))
            {
                return false;
            }

            if (i > 0 && member.Id.CompareTo(members[^1].Id) <= 0)
            {
                return false;
            }

            members.Add(member);
            AddIf(voters, roles, VoterBit, member.Id);
            AddIf(outgoingVoters, roles, OutgoingVoterBit, member.Id);
            AddIf(learners, roles, LearnerBit, member.Id);
        }

        var commandVersion = ClusterConfiguration.FirstCommandVersion;
        if (form == WithCommands && !TryReadCommandVersion(ref bytes, out commandVersion))
        {
            return false;
        }

        var actors = ActorCluster.None;
        var hasActors = form == WithActors || (form == WithCommands && !bytes.IsEmpty);
        if ((hasActors && !TryReadActors(ref bytes, out actors)) || !bytes.IsEmpty)
        {
            return false;
        }

        try
        {
            configuration = ClusterConfiguration.Create(members, voters, outgoingVoters, learners, actors, commandVersion);
            return true;
        }
        catch (ArgumentException)
        {
            return false;
        }
    }

    private static void AddIf(List<NodeId> ids, byte roles, byte bit, NodeId id)
    {
        if ((roles & bit) != 0)
        {
            ids.Add(id);
        }
    }

    private static bool TryReadMember(ref ReadOnlySpan<byte> bytes, out RaftMember member, out byte roles)
    {
        member = new RaftMember(NodeId.None, "", "", "");
        roles = 0;
        if (bytes.Length < 9)
        {
            return false;
        }

        var id = new NodeId(BinaryPrimitives.ReadUInt64LittleEndian(bytes));
        roles = bytes[8];
        bytes = bytes[9..];
        if (roles > 7
            || !TryReadText(ref bytes, out var name)
            || !TryReadText(ref bytes, out var peer)
            || !TryReadText(ref bytes, out var http))
        {
            return false;
        }

        member = new RaftMember(id, name, peer, http);
        return true;
    }

    private static void WriteRun(BinaryWriter writer, NodeRun run)
    {
        writer.Write(run.Node.Value);
        writer.Write(run.Number);
    }

    // Format version 3 is never used with command version 1, so that equal configurations have equal bytes.
    private static bool TryReadCommandVersion(ref ReadOnlySpan<byte> bytes, out int version)
    {
        if (!BinaryPrimitives.TryReadUInt16LittleEndian(bytes, out var read) || read <= ClusterConfiguration.FirstCommandVersion)
        {
            version = 0;
            return false;
        }

        version = read;
        bytes = bytes[sizeof(ushort)..];
        return true;
    }

    private static bool TryReadActors(ref ReadOnlySpan<byte> bytes, out ActorCluster actors)
    {
        actors = ActorCluster.None;
        if (bytes.Length < RunBytes + sizeof(ushort))
        {
            return false;
        }

        var seed = ReadRun(ref bytes);
        var count = BinaryPrimitives.ReadUInt16LittleEndian(bytes);
        bytes = bytes[sizeof(ushort)..];
        if (bytes.Length < count * RunBytes)
        {
            return false;
        }

        var downed = ImmutableArray.CreateBuilder<NodeRun>(count);
        while (downed.Count < count)
        {
            downed.Add(ReadRun(ref bytes));
        }

        actors = new ActorCluster(seed, downed.MoveToImmutable());
        return !actors.IsNone;
    }

    private static NodeRun ReadRun(ref ReadOnlySpan<byte> bytes)
    {
        var run = new NodeRun(
            new NodeId(BinaryPrimitives.ReadUInt64LittleEndian(bytes)), BinaryPrimitives.ReadInt32LittleEndian(bytes[sizeof(ulong)..]));
        bytes = bytes[RunBytes..];
        return run;
    }

    private static void WriteText(BinaryWriter writer, string text)
    {
        var bytes = StrictUtf8.GetBytes(text);
        writer.Write(checked((ushort)bytes.Length));
        writer.Write(bytes);
    }

    private static bool TryReadText(ref ReadOnlySpan<byte> bytes, out string text)
    {
        text = "";
        if (bytes.Length < 2)
        {
            return false;
        }

        var length = BinaryPrimitives.ReadUInt16LittleEndian(bytes);
        if (bytes.Length - 2 < length)
        {
            return false;
        }

        try
        {
            text = StrictUtf8.GetString(bytes.Slice(2, length));
        }
        catch (DecoderFallbackException)
        {
            return false;
        }

        bytes = bytes[(2 + length)..];
        return true;
    }
}
