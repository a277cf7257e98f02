using System.Buffers.Binary;

namespace Keva.Store;

/// <summary>
/// Sessions of clients. A session is stored as a record that expires. When the session ends, all records that belong to it are removed.
/// </summary>
internal static class Sessions
{
    /// <summary>
    /// Call this before each command that has a timestamp. At the first such command of a new term, this method restarts the time to live
    /// of every session, for two reasons. The new leader's clock may be ahead of the previous leader's, and clients were unable to renew
    /// their sessions while there was no leader.
    /// </summary>
    public static void BeginTerm(RecordTable table, long time, long term, long revision)
    {
        if (table.Derived.SessionCount == 0 || TermOf(table) == term)
        {
            return;
        }

        var sessions = new List<KeyValueRecord>();
        foreach (var record in table.Records.From(SystemKeys.Sessions.Span))
        {
            if (!SystemKeys.IsSession(record.KeySpan, out _))
            {
                break;
            }

            sessions.Add(record);
        }

        foreach (var session in sessions)
        {
            table.SetExpiry(session, time + TimeToLiveOf(session));
        }

        SaveTerm(table, term, revision);
    }

    /// <summary>Stores the term, to show that the expiry times of all sessions come from the clock of this term's leader.</summary>
    public static void SaveTerm(RecordTable table, long term, long revision)
    {
        Span<byte> value = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(value, term);
        table.Set(SystemKeys.SessionTerm.Span, value, default, revision, out _);
    }

    /// <summary>The time to live of a session, in milliseconds; 0 for any other record.</summary>
    public static long TimeToLiveOf(KeyValueRecord record) => SystemKeys.IsSession(record.KeySpan, out _) ? NumberIn(record) : 0;

    private static long TermOf(RecordTable table) =>
        table.Records.TryGet(SystemKeys.SessionTerm.Span, out var record) ? NumberIn(record) : 0;

    private static long NumberIn(KeyValueRecord record) =>
        record.Value.Length == sizeof(long) ? BinaryPrimitives.ReadInt64LittleEndian(record.Value.Span) : 0;
}
