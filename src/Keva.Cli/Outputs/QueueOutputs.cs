namespace Keva.Cli.Outputs;

internal sealed record QueueAddOutput(string Id);

internal sealed record QueueRetryOutput(int Retried);

internal sealed record QueueDeleteOutput(int Deleted);

/// <param name="DeadLetters">The first dead letters of the queue that the user has named.</param>
internal sealed record QueuesOutput(IReadOnlyList<QueueOutput> Queues, IReadOnlyList<DeadLetterOutput> DeadLetters);

/// <param name="Jobs">The jobs that are ready.</param>
internal sealed record QueueOutput(string Name, long Jobs, long Delayed, long Running, long Dead);

internal sealed record DeadLetterOutput(string Id, string Error, DateTimeOffset? FailedAt, string? Details);
