namespace Keva.Client.Queues;

/// <summary>A job as a list has shown it.</summary>
internal sealed record ListedJob(KevaKey Stored, string Id)
{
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
