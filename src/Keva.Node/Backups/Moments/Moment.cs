using System.Globalization;

namespace Keva.Node.Backups.Moments;

/// <summary>A state that the cluster had.</summary>
/// <param name="Time">By the clock of the node that saved the state: no write of the state began later.</param>
internal sealed record Moment(long Revision, DateTimeOffset Time)
{
    /// <summary>A text that <see cref="RestoreTarget.Parse"/> reads as the same time.</summary>
    public static string TextOf(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss.fff 'UTC'", CultureInfo.InvariantCulture);

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"revision {Revision} at {TextOf(Time)}");
}
