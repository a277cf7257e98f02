using Keva.Store.Backups;

namespace Keva.Node.Backups.Changes;

/// <summary>A moment in a change file. All times are by the clock of the node that saved it.</summary>
/// <param name="Time">No write of the state began later.</param>
/// <param name="CurrentAt">The state has every write that was answered before this time. Null in the files of release 1.1.0.</param>
/// <param name="PreviousUntil">The same for the chain's previous moment. This time tells an idle cluster from a stalled chain.</param>
internal sealed record MomentRecord(long Revision, DateTimeOffset Time, DateTimeOffset? CurrentAt, DateTimeOffset? PreviousUntil)
{
    /// <summary>A restore to a time has every write that was answered at least this long before.</summary>
    public static readonly TimeSpan MaxLag = TimeSpan.FromSeconds(2);

    /// <summary>The moment with which the frame ends; null if it has none.</summary>
    public static MomentRecord? In(ReadOnlySpan<byte> frame)
    {
        MomentRecord? moment = null;
        while (Change.TryRead(ref frame, out var change))
        {
            if (change.Kind == ChangeKind.Moment)
            {
                var time = DateTimeOffset.FromUnixTimeMilliseconds(change.EndsAt);
                moment = new MomentRecord(change.Revision, time, TimeOf(change.Version), TimeOf(change.CreateRevision));
            }
        }

        return moment;
    }

    /// <summary>Release 1.1.0 takes a new kind of record for damage, but ignores the fields that a moment did not use.</summary>
    public Change ToChange() => new(ChangeKind.Moment, Revision)
    {
        EndsAt = Time.ToUnixTimeMilliseconds(),
        Version = Math.Max(0, CurrentAt?.ToUnixTimeMilliseconds() ?? 0),
        CreateRevision = Math.Max(0, PreviousUntil?.ToUnixTimeMilliseconds() ?? 0),
    };

    private static DateTimeOffset? TimeOf(long milliseconds) =>
        milliseconds > 0 && milliseconds <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? DateTimeOffset.FromUnixTimeMilliseconds(milliseconds)
            : null;
}
