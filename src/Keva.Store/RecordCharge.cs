namespace Keva.Store;

/// <summary>What a record counts towards a node's limit on data: its key, its value, and a charge for each index.</summary>
internal static class RecordCharge
{
    /// <summary>For the record's header and its place in the tree of keys.</summary>
    public const int PerKey = 64;

    // For the deadline in the record, and its place in the index of expiry.
    private const int PerDeadline = 48;

    // For the session in the record, and its place in the index of sessions. That index also has a copy of the key.
    private const int PerSession = 112;

    public static long Of(KeyValueRecord record)
    {
        if (record.IsNone)
        {
            return 0;
        }

        return !record.HasLifetime
            ? PerKey + record.ContentSize
            : Of(record.Key.Length, record.Value.Length, record.Lifetime.EndsAt != 0, record.Lifetime.Session != UInt128.Zero);
    }

    public static long Of(int keyLength, long valueLength, bool expires, bool hasSession) =>
        PerKey + keyLength + valueLength + (expires ? PerDeadline : 0) + (hasSession ? PerSession + keyLength : 0);
}
