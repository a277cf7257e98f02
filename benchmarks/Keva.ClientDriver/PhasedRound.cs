namespace Keva.ClientDriver;

/// <summary>The call that <see cref="Applications"/> repeat.</summary>
internal enum PhasedCall
{
    Get,
    Set,
    Increment,
    Delete,

    /// <summary>A set without Keva's client, and without retries.</summary>
    HttpSet,
}

/// <summary>Phases of load without a pause between them. The round ends when all its calls have ended.</summary>
/// <param name="Clients">How many instances of the client take turns with the calls.</param>
internal sealed record PhasedRound(PhasedCall Call, int Clients, Phase[] Phases) : Round
{
    public int ValueBytes { get; init; }

    /// <summary>Whether each client holds a lock during the round.</summary>
    public bool HoldsLocks { get; init; }
}

/// <summary>A time with a constant load.</summary>
/// <param name="PerSecond">How many calls begin each second, whether or not earlier calls have ended.</param>
internal sealed record Phase(int Seconds, double PerSecond = 0)
{
    /// <summary>How many callers each begin their next call when their last call has ended.</summary>
    public int Callers { get; init; }

    /// <summary>When the application cancels a call; null if it never does.</summary>
    public TimeSpan? CancelAfter { get; init; }

    /// <summary>A call that takes longer counts for <see cref="PhaseResult.LastSlowCall"/>.</summary>
    public TimeSpan SlowAfter { get; init; } = TimeSpan.MaxValue;
}

/// <summary>The result of a <see cref="PhasedRound"/>.</summary>
/// <param name="Successes">For each second of the round, how many calls have succeeded in that second.</param>
internal sealed record PhasedResult(PhaseResult[] Phases, long[] Successes, int LostLocks);

/// <summary>What became of the calls that began in a phase, even if they ended later.</summary>
internal sealed class PhaseResult
{
    public const string Cancelled = "cancelled";

    public long Calls { get; set; }

    /// <summary>The number of failed calls for each error code.</summary>
    public Dictionary<string, long> Failures { get; init; } = new(StringComparer.Ordinal);

    /// <summary>The seconds from the start of the phase to the start of its last failed call; zero if none has failed.</summary>
    public double LastFailure { get; set; }

    /// <summary>Like <see cref="LastFailure"/>, but slow calls count, too.</summary>
    public double LastSlowCall { get; set; }

    /// <summary>The processor time of the driver during the phase.</summary>
    public double ProcessorSeconds { get; set; }
}
