using System.Buffers.Binary;
using System.Text;
using Keva.Store.Idempotency;
using Keva.Store.Spaces;

namespace Keva.Store;

/// <summary>
/// Keys of the records that the store keeps for itself. These records are in the same tree as users' records, so checkpoints, snapshots and
/// the state's hash include them automatically. Their keys begin with a byte that no UTF-8 text contains. So they never collide with a
/// user's key, and they sort after all users' keys.
/// </summary>
/// <remarks>
/// <code>
/// ff 's' | session : 16 bytes                                a session; the value is its time to live, int64, in milliseconds
/// ff 'q' | name length : uint32 | name | revision : int64    a session's entry in a lock queue; no value
/// ff 'a' | idempotency key                                   an idempotency record, as <see cref="KeptAnswers"/> describes
/// ff 'b' | prefix                                            a <see cref="Store.Versions.VersionRule"/>
/// ff 'c'                                                     the <see cref="Ranges.CompactionFloor"/> of etcd's clients
/// ff 'd' | session : 16 bytes | 'g'                          the other groups that may have keys of the session; ends with the session
/// ff 'd' | session : 16 bytes | 'n'                          the name under which the session holds locks; ends with the session
/// ff 'd' | session : 16 bytes | 'r'                          an operator has revoked the session; no value; ends with the session
/// ff 'e' | name                                              an emptied group that has ended: no key changed after this revision, int64
/// ff 'f' | name                                              a follower of the backups (<c>FollowerRegistry</c>)
/// ff 'g' | …                                                 only among a checkpoint's changes: which keys changed before the oldest one
/// ff 'h' | …                                                 only in checkpoints: a <see cref="Checkpoints.ChangeRecord"/>
/// ff 'i'                                                     only among changes of keys: a <see cref="Layouts.SliceEvent"/>
/// ff 'j' | key | revision                                    a <see cref="Store.Versions.KeyVersion"/>
/// ff 'l'                                                     the group's name and its layout (<see cref="Layouts.LayoutCodec"/>)
/// ff 'm' | node : uint64                                     a member that is about to leave (<c>LeavingMark</c>)
/// ff 'k' | name                                              a token, as the gateway writes it; an empty name means tokens are required
/// ff 'n'                                                     only among changes of keys: stands in a history that would be empty
/// ff 'o' | prefix                                            a <see cref="SpaceRefill"/>: where the data of a space comes from
/// ff 'p' | prefix                                            a <see cref="Space"/>; with no prefix: the last group number used, uint32
/// ff 'r'                                                     the entry from which the cluster was recovered: term, index as int64
/// ff 'r' 'c'                                                 the ids that the cluster had before its recoveries, as text
/// ff 'r' 'd'                                                 the desired number of members, as text
/// ff 'r' 'd' 'r'                                             that number is recent; no value; expires
/// ff 'r' 'f'                                                 the cluster's id, as text, once its unattended recovery is finished
/// ff 'r' 'i' | name                                          a member wants to stop (<c>StopIntent</c>); expires
/// ff 'r' 'm'                                                 only from release 1.3.0: the desired number of members; expires
/// ff 'r' 'o'                                                 the last order to recover, and the groups that have served since, as text
/// ff 'r' 's'                                                 the stop permit: the name of the member that may stop; expires
/// ff 'r' 's' | name                                          only from release 1.3.0: a member waits to stop; expires
/// ff 'r' 'v'                                                 the members in the order of their first vote, uint64 each
/// ff 't'                                                     the last term, int64, in which the store renewed all sessions
/// ff 'u'                                                     only the memory limits the number of sessions; no value
/// ff 'v'                                                     the command version that a user has just asked for, uint16
/// ff 'w' | node : uint64                                     a backup on that node keeps the next slice from beginning; no value
/// ff 'x'                                                     the keys that this space or part holds for a round (<c>RoundCodec</c>)
/// ff 'y' | name                                              the last decision for that group; with no name: the counter of rounds
/// ff 'z' | prefix                                            never stored: a read of this key waits while keys with the prefix are held
/// </code>
/// Numbers in keys are big endian, so that the order of the keys is the order of the numbers.
/// </remarks>
internal static class SystemKeys
{
    private const byte Mark = 0xff;
    private const int ClassAt = 1;
    private const int PrefixSize = 2;
    private const int SessionSize = 16;

    /// <summary>
    /// The key prefix of all tokens. If a record exists whose key is exactly this prefix, the cluster requires tokens.
    /// </summary>
    public static readonly ReadOnlyMemory<byte> Tokens = new byte[] { Mark, (byte)'k' };

    internal static readonly ReadOnlyMemory<byte> SessionTerm = new byte[] { Mark, (byte)'t' };

    /// <summary>
    /// The key prefix of the records that describe spaces. The record whose key is exactly this prefix contains the last group number that
    /// was assigned. If this record exists, the cluster begins to use the commands for spaces as soon as all members can read them.
    /// </summary>
    public static readonly ReadOnlyMemory<byte> Spaces = new byte[] { Mark, (byte)'p' };

    internal static readonly ReadOnlyMemory<byte> Followers = new byte[] { Mark, (byte)'f' };
    internal static readonly ReadOnlyMemory<byte> VersionRules = new byte[] { Mark, (byte)'b' };

    internal static readonly ReadOnlyMemory<byte> Versions = new byte[] { Mark, (byte)'j' };

    internal static readonly ReadOnlyMemory<byte> Floor = new byte[] { Mark, (byte)'c' };
    internal static readonly ReadOnlyMemory<byte> UnlimitedSessions = new byte[] { Mark, (byte)'u' };
    internal static readonly ReadOnlyMemory<byte> WantedVersion = new byte[] { Mark, (byte)'v' };
    internal static readonly ReadOnlyMemory<byte> RecoveredFrom = new byte[] { Mark, (byte)'r' };
    internal static readonly ReadOnlyMemory<byte> FormerClusters = new byte[] { Mark, (byte)'r', (byte)'c' };
    internal static readonly ReadOnlyMemory<byte> RecoveryOrder = new byte[] { Mark, (byte)'r', (byte)'o' };
    internal static readonly ReadOnlyMemory<byte> RecoveryFinished = new byte[] { Mark, (byte)'r', (byte)'f' };

    /// <summary>The key prefix of the few records about the cluster's members and its recoveries.</summary>
    internal static readonly ReadOnlyMemory<byte> ClusterRecords = RecoveredFrom;

    internal static readonly ReadOnlyMemory<byte> DesiredMembers = new byte[] { Mark, (byte)'r', (byte)'d' };
    internal static readonly ReadOnlyMemory<byte> DesiredMembersAreRecent = new byte[] { Mark, (byte)'r', (byte)'d', (byte)'r' };
    internal static readonly ReadOnlyMemory<byte> MembersInFiles = new byte[] { Mark, (byte)'r', (byte)'m' };
    internal static readonly ReadOnlyMemory<byte> StopIntents = new byte[] { Mark, (byte)'r', (byte)'i' };
    internal static readonly ReadOnlyMemory<byte> StopPermit = new byte[] { Mark, (byte)'r', (byte)'s' };
    internal static readonly ReadOnlyMemory<byte> VoteOrder = new byte[] { Mark, (byte)'r', (byte)'v' };
    internal static readonly ReadOnlyMemory<byte> Layout = new byte[] { Mark, (byte)'l' };

    internal static readonly ReadOnlyMemory<byte> Changes = new byte[] { Mark, (byte)'h' };
    internal static readonly ReadOnlyMemory<byte> Sessions = new byte[] { Mark, (byte)'s' };

    internal static readonly ReadOnlyMemory<byte> Hold = new byte[] { Mark, (byte)'x' };

    internal static readonly ReadOnlyMemory<byte> Rounds = new byte[] { Mark, (byte)'y' };

    internal static readonly ReadOnlyMemory<byte> Queues = new byte[] { Mark, (byte)'q' };

    internal static ReadOnlySpan<byte> HistoryDigest => [Mark, (byte)'g'];

    internal static ReadOnlySpan<byte> NoChange => [Mark, (byte)'n'];

    internal static ReadOnlySpan<byte> SliceEvent => [Mark, (byte)'i'];

    public static bool Contains(ReadOnlySpan<byte> key) => !key.IsEmpty && key[0] == Mark;

    /// <summary>
    /// Whether backups contain the record of this key. Backups contain the keys of users, their versions and the tokens, because these
    /// remain valid in another cluster.
    /// </summary>
    public static bool OutlivesCluster(ReadOnlySpan<byte> key) => !Contains(key) || IsToken(key) || IsOfVersions(key);

    public static byte[] Session(UInt128 session)
    {
        var key = new byte[PrefixSize + SessionSize];
        Sessions.Span.CopyTo(key);
        BinaryPrimitives.WriteUInt128BigEndian(key.AsSpan(PrefixSize), session);
        return key;
    }

    /// <summary>The key prefix of all entries in this lock queue. Each session in the queue has one entry.</summary>
    public static byte[] Queue(ReadOnlySpan<byte> name)
    {
        var key = new byte[PrefixSize + sizeof(uint) + name.Length];
        key[0] = Mark;
        key[ClassAt] = (byte)'q';
        BinaryPrimitives.WriteUInt32BigEndian(key.AsSpan(PrefixSize), (uint)name.Length);
        name.CopyTo(key.AsSpan(PrefixSize + sizeof(uint)));
        return key;
    }

    public static byte[] Token(ReadOnlySpan<byte> name) => [.. Tokens.Span, .. name];

    public static bool IsToken(ReadOnlySpan<byte> key) => key.StartsWith(Tokens.Span);

    public static byte[] Space(ReadOnlySpan<byte> prefix) => [.. Spaces.Span, .. prefix];

    /// <summary>The key of the record that marks a member as about to leave. No replicas of spaces are placed on such a member.</summary>
    public static byte[] LeavingMember(ulong node)
    {
        var key = new byte[PrefixSize + sizeof(ulong)];
        key[0] = Mark;
        key[ClassAt] = (byte)'m';
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(PrefixSize), node);
        return key;
    }

    internal static bool IsLeavingMember(ReadOnlySpan<byte> key, out ulong node)
    {
        var isMember = key is [Mark, (byte)'m', ..] && key.Length == PrefixSize + sizeof(ulong);
        node = isMember ? BinaryPrimitives.ReadUInt64BigEndian(key[PrefixSize..]) : 0;
        return isMember;
    }

    internal static byte[] VersionRule(ReadOnlySpan<byte> prefix) => [.. VersionRules.Span, .. prefix];

    /// <summary>Whether this is the key of a version, or of a rule for versions.</summary>
    internal static bool IsOfVersions(ReadOnlySpan<byte> key) => key is [Mark, (byte)'b' or (byte)'j', ..];

    internal static byte[] MoveHold(ulong node) => [Mark, (byte)'w', .. LeavingMember(node).AsSpan(PrefixSize)];

    internal static bool IsMoveHold(ReadOnlySpan<byte> key) => key is [Mark, (byte)'w', ..];

    internal static byte[] EmptiedGroup(ReadOnlySpan<byte> name) => [Mark, (byte)'e', .. name];

    internal static bool IsEmptiedGroup(ReadOnlySpan<byte> key) => key is [Mark, (byte)'e', _, ..];

    internal static bool IsSliceEvent(ReadOnlySpan<byte> key) => key is [Mark, (byte)'i'];

    internal static byte[] Refill(ReadOnlySpan<byte> prefix) => [Mark, (byte)'o', .. prefix];

    internal static bool IsRefill(ReadOnlySpan<byte> key) => key is [Mark, (byte)'o', _, ..];

    internal static bool IsSpace(ReadOnlySpan<byte> key) => key.Length > PrefixSize && key.StartsWith(Spaces.Span);

    internal static ReadOnlySpan<byte> PrefixOfSpace(ReadOnlySpan<byte> key) => key[PrefixSize..];

    /// <summary>
    /// Whether the key names a session's entry in a lock queue, or is the prefix that all entries in a queue share. If so, also returns the
    /// name of the queue.
    /// </summary>
    public static bool IsQueue(ReadOnlySpan<byte> key, out ReadOnlySpan<byte> name)
    {
        var isQueue = key is [Mark, (byte)'q', ..] && key.Length >= PrefixSize + sizeof(uint)
            && BinaryPrimitives.ReadUInt32BigEndian(key[PrefixSize..]) <= (uint)(key.Length - PrefixSize - sizeof(uint));
        name = isQueue ? key.Slice(PrefixSize + sizeof(uint), (int)BinaryPrimitives.ReadUInt32BigEndian(key[PrefixSize..])) : default;
        return isQueue;
    }

    /// <summary>
    /// Whether changes of this key are hidden from watches. The store's own records are hidden, except tokens, spaces, and entries in lock
    /// queues. Spaces and slices are reported because a watch must end if its keys move to another Raft group. Versions are reported
    /// because a backup undoes the latest changes to reach its revision.
    /// </summary>
    internal static bool IsInternal(ReadOnlySpan<byte> key) =>
        key is [Mark, not ((byte)'q' or (byte)'k' or (byte)'p' or (byte)'i'), ..] && !IsOfVersions(key);

    public static byte[] Answer(ReadOnlySpan<byte> idempotencyKey) => [Mark, (byte)'a', .. idempotencyKey];

    public static bool IsAnswer(ReadOnlySpan<byte> key) => key is [Mark, (byte)'a', ..];

    public static bool IsSession(ReadOnlySpan<byte> key, out UInt128 session)
    {
        var isSession = key.Length == PrefixSize + SessionSize && key.StartsWith(Sessions.Span);
        session = isSession ? BinaryPrimitives.ReadUInt128BigEndian(key[PrefixSize..]) : UInt128.Zero;
        return isSession;
    }

    internal static byte[] Decision(string group) => [.. Rounds.Span, .. Encoding.UTF8.GetBytes(group)];

    internal static byte[] HoldProbe(ReadOnlySpan<byte> prefix) => [Mark, (byte)'z', .. prefix];

    internal static bool IsHoldProbe(ReadOnlySpan<byte> key, out ReadOnlySpan<byte> prefix)
    {
        var isProbe = key is [Mark, (byte)'z', ..];
        prefix = isProbe ? key[PrefixSize..] : default;
        return isProbe;
    }

    internal static byte[] SessionGroups(UInt128 session) => [Mark, (byte)'d', .. Session(session).AsSpan(PrefixSize), (byte)'g'];

    internal static bool IsSessionGroups(ReadOnlySpan<byte> key) => key is [Mark, (byte)'d', .., (byte)'g'];

    internal static byte[] HolderName(UInt128 session) => [Mark, (byte)'d', .. Session(session).AsSpan(PrefixSize), (byte)'n'];

    internal static byte[] Revocation(UInt128 session) => [Mark, (byte)'d', .. Session(session).AsSpan(PrefixSize), (byte)'r'];

    /// <summary>Whether the key is a <see cref="HolderName"/> or a <see cref="Revocation"/>.</summary>
    internal static bool IsSessionDetail(ReadOnlySpan<byte> key, out UInt128 session)
    {
        var isDetail = key is [Mark, (byte)'d', .., (byte)'n' or (byte)'r'] && key.Length == PrefixSize + SessionSize + 1;
        session = isDetail ? BinaryPrimitives.ReadUInt128BigEndian(key[PrefixSize..]) : UInt128.Zero;
        return session != UInt128.Zero;
    }

    /// <summary>The key of a session's entry in a lock queue. The revision is the one at which the session joined the queue.</summary>
    internal static byte[] QueueEntry(ReadOnlySpan<byte> queue, long revision)
    {
        var key = new byte[queue.Length + sizeof(long)];
        queue.CopyTo(key);
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(queue.Length), revision);
        return key;
    }

    internal static ReadOnlySpan<byte> QueueOf(ReadOnlySpan<byte> entry) => entry[..Math.Max(0, entry.Length - sizeof(long))];
}
