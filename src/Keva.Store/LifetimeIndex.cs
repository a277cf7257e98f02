using System.Buffers.Binary;
using Keva.Store.Layouts;

namespace Keva.Store;

/// <summary>
/// An index of the records that have a <see cref="Lifetime"/>: by expiry time and by session. It is computed from the
/// records and never stored.
/// </summary>
internal sealed class LifetimeIndex
{
    private const int SessionSize = 16;

    private readonly ExpiryIndex byExpiry = new();

    // Each entry is the session, big endian, followed by the key of the record.
    private readonly KeyValueMap bySession = new();
    private readonly Dictionary<UInt128, int> countBySession = [];

    /// <summary>When the next record expires, in milliseconds since 1970; null if no record has an expiry time.</summary>
    public long? FirstExpiry => byExpiry.FirstDeadline;

    /// <summary>The sessions that have records here, in no particular order.</summary>
    public IReadOnlyCollection<UInt128> Sessions => countBySession.Keys;

    public int CountOf(UInt128 session) => countBySession.GetValueOrDefault(session);

    public void Add(KeyValueRecord record)
    {
        var (endsAt, session) = record.Lifetime;
        if (endsAt != 0)
        {
            byExpiry.Put(endsAt, record);
        }

        if (session != UInt128.Zero)
        {
            bySession.Put(BySession(session, record.KeySpan));
            countBySession[session] = CountOf(session) + 1;
        }
    }

    /// <summary>The record has moved in memory. A reference to its old location would keep that whole segment alive.</summary>
    public void OnMoved(KeyValueRecord record)
    {
        if (record.Lifetime.EndsAt is not 0 and var endsAt)
        {
            byExpiry.Put(endsAt, record);
        }
    }

    public void Remove(KeyValueRecord record)
    {
        var (endsAt, session) = record.Lifetime;
        if (endsAt != 0)
        {
            byExpiry.Remove(endsAt, record);
        }

        if (session != UInt128.Zero)
        {
            bySession.Remove(BySession(session, record.KeySpan).KeySpan);
            var left = CountOf(session) - 1;
            if (left == 0)
            {
                countBySession.Remove(session);
            }
            else
            {
                countBySession[session] = left;
            }
        }
    }

    /// <summary>
    /// Returns up to <paramref name="limit"/> keys that have expired by the given time. The key that expired first comes first.
    /// </summary>
    /// <param name="layout">Keys that this layout has closed are left out.</param>
    public List<ReadOnlyMemory<byte>> ExpiredAt(long time, int limit, Layout? layout, Func<KeyValueRecord, bool> isWanted) =>
    [
        .. byExpiry.ExpiredAt(time)
            .Where(record => layout?.IsClosed(record.KeySpan) != true && isWanted(record))
            .Take(limit)
            .Select(record => record.Key),
    ];

    /// <summary>The keys of all sessions, including their places in lock queues.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> AllSessionKeys() => bySession.All().Select(entry => entry.Key[SessionSize..]);

    /// <summary>The keys that belong to the session and begin with the prefix.</summary>
    public List<ReadOnlyMemory<byte>> KeysOf(UInt128 session, ReadOnlySpan<byte> prefix = default)
    {
        var found = new List<ReadOnlyMemory<byte>>();
        var beginning = BySession(session, prefix).KeySpan;
        foreach (var entry in bySession.From(beginning))
        {
            if (!entry.KeySpan.StartsWith(beginning))
            {
                break;
            }

            found.Add(entry.Key[SessionSize..]);
        }

        return found;
    }

    private static KeyValueRecord BySession(UInt128 session, ReadOnlySpan<byte> key)
    {
        Span<byte> order = stackalloc byte[SessionSize];
        BinaryPrimitives.WriteUInt128BigEndian(order, session);
        return KeyValueRecord.KeyOnly(order, key);
    }
}
