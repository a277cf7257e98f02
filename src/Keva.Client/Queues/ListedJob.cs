namespace Keva.Client.Queues;

/// <summary>A job as a list or a watch has shown it.</summary>
internal sealed record ListedJob(KevaKey Stored, string Id)
{
    /// <summary>Workers fetch values up to this size in advance, although other workers will take most of these jobs.</summary>
    public const int MaxSmallBytes = 1024;

    public DateTimeOffset Due { get; init; }

    /// <summary>Orders ready and delayed jobs together, because both ids and due times begin with the Unix time.</summary>
    public string SortKey { get; init; } = Id;

    /// <summary>The attempts before the job got its present key.</summary>
    public int EarlierAttempts { get; init; }

    /// <summary>Each claim writes the job's key once more, so the key's version counts even the attempts that killed a worker.</summary>
    public int NextAttempt => int.CreateSaturating(EarlierAttempts + Stored.Version);

    /// <summary>Whether a worker has claimed the job under its present key.</summary>
    public bool WasClaimed => Stored.Version > 1;
}
