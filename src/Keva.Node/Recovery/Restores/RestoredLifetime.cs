using Keva.Store.Backups;

namespace Keva.Node.Recovery.Restores;

internal static class RestoredLifetime
{
    /// <summary>The milliseconds that a restored key has left; 0 if it never expires, and null if it has expired since.</summary>
    public static long? TimeToLiveAt(this BackupRecord record, long unixMilliseconds) => (record.EndsAt - unixMilliseconds) switch
    {
        _ when record.EndsAt == 0 => 0,
        > 0 and var left => left,
        _ => null,
    };
}
