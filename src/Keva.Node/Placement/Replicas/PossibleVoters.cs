using System.Buffers.Binary;
using System.Collections.Immutable;
using Keva.Node.Routing;
using Keva.Raft;
using Keva.Store.Spaces;

namespace Keva.Node.Placement.Replicas;

/// <summary>
/// The sets of voters that a space has or may get, as the table of spaces records them. Each target adds a set. Only the space's leader
/// removes sets, once no leader can follow their targets any more (<see cref="SpaceReconciler"/>). In <see cref="Space.EarlierTargets"/>,
/// a set is one byte for its size, and then its node ids as uint64, little endian.
/// </summary>
internal static class PossibleVoters
{
    public static bool AreRecorded(Space space) => space.EarlierTargets is not null || space.IsAsFounded;

    /// <summary>The sets that the table names. Unless <see cref="AreRecorded"/>, the space may have further voters.</summary>
    public static IEnumerable<ImmutableArray<NodeId>> SetsOf(Space space)
    {
        yield return SpaceMembers.Known(space).Voters;
        if (!space.IsSettled)
        {
            yield return SpaceMembers.Wanted(space).Voters;
        }

        foreach (var order in Decode(space.EarlierTargets ?? []))
        {
            yield return order;
        }
    }

    public static bool Include(Space space, NodeId node) => SetsOf(space).Any(voters => voters.Contains(node));

    /// <summary>The <see cref="Space.EarlierTargets"/> after a new target has replaced the current one.</summary>
    public static byte[]? AfterNewTarget(Space space)
    {
        if (!AreRecorded(space))
        {
            return null;
        }

        var earlier = space.EarlierTargets ?? [];
        var replaced = SpaceMembers.Wanted(space).Voters;
        var isListed = Decode(earlier).Append(SpaceMembers.Known(space).Voters).Any(voters => voters.SequenceEqual(replaced));
        return isListed ? earlier : [.. earlier, .. Encode(replaced)];
    }

    private static byte[] Encode(ImmutableArray<NodeId> voters)
    {
        var bytes = new byte[1 + (voters.Length * sizeof(ulong))];
        bytes[0] = checked((byte)voters.Length);
        for (var i = 0; i < voters.Length; i++)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(1 + (i * sizeof(ulong))), voters[i].Value);
        }

        return bytes;
    }

    private static IEnumerable<ImmutableArray<NodeId>> Decode(byte[] orders)
    {
        for (var at = 0; at < orders.Length; at += 1 + (orders[at] * sizeof(ulong)))
        {
            var ids = orders.Skip(at + 1).Chunk(sizeof(ulong)).Take(orders[at]);
            yield return [.. ids.Select(id => new NodeId(BinaryPrimitives.ReadUInt64LittleEndian(id)))];
        }
    }
}
