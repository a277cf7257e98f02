namespace Keva.Cli.Commands.Verification;

/// <summary>
/// A period in which clients tried to write, but no write was acknowledged. Its start and end are timestamps from the clock of the
/// verification run.
/// </summary>
internal readonly record struct WritePause(long Began, long Ended)
{
    public long Length => Ended - Began;
}

/// <summary>Finds the pauses between acknowledged writes. A period in which no client tries to write does not count.</summary>
internal sealed class WritePauses
{
    private int inFlight;
    private long? waitingSince;

    /// <summary>Records that a client sends a write.</summary>
    public void Begin(long now)
    {
        inFlight++;
        waitingSince ??= now;
    }

    /// <summary>Records that a write has ended.</summary>
    /// <returns>The pause that ends with this write; null if the write was not acknowledged.</returns>
    public WritePause? End(long now, bool isAcknowledged)
    {
        inFlight--;
        if (!isAcknowledged)
        {
            return null;
        }

        var pause = new WritePause(waitingSince ?? now, now);
        waitingSince = inFlight > 0 ? now : null;
        return pause;
    }

    /// <summary>Returns the ongoing pause; null if there is none.</summary>
    public WritePause? Unfinished(long now) => waitingSince is { } began ? new WritePause(began, now) : null;
}
