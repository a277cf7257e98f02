namespace Keva.Simulator.World;

/// <summary>A monotonic clock that breaks its promise. Every second, it may stand still, run on, or jump in either direction.</summary>
internal sealed class WildClock(TimeProvider steady, Dice dice) : TimeProvider
{
    private long changedAt = steady.GetTimestamp();
    private long shownThen;
    private bool standsStill = dice.Chance(0.3);

    public override long TimestampFrequency => steady.TimestampFrequency;

    public override long GetTimestamp()
    {
        var now = steady.GetTimestamp();
        var shown = shownThen + (standsStill ? 0 : now - changedAt);
        if (now - changedAt >= TimestampFrequency)
        {
            changedAt = now;
            shownThen = shown + (dice.Chance(0.2) ? dice.Between(-3, 10) * TimestampFrequency : 0);
            standsStill = dice.Chance(0.2) ? !standsStill : standsStill;
        }

        return shown;
    }
}
