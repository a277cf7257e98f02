using System.Text;

namespace Keva.Client;

/// <summary>Where a job stands.</summary>
public enum KevaJobState
{
    /// <summary>The job waits for a worker. That includes a delayed job that is due.</summary>
    Ready,

    /// <summary>A worker has claimed the job.</summary>
    Running,

    /// <summary>The job waits for its time, or for its next attempt.</summary>
    Delayed,

    /// <summary>All attempts have failed.</summary>
    Dead,
}

/// <summary>How many jobs of a queue are in each <see cref="KevaJobState"/>.</summary>
public sealed record KevaQueueCounts(long Ready, long Running, long Delayed, long Dead);

/// <summary>A job in a list.</summary>
public sealed class KevaJobInfo
{
    internal KevaJobInfo(string id, ReadOnlyMemory<byte> value) => (Id, Value) = (id, value);

    public string Id { get; }

    /// <summary>The job as it is stored. It is not deserialized, because a job may have failed for just that reason.</summary>
    public ReadOnlyMemory<byte> Value { get; }

    /// <summary>The value, decoded as UTF-8.</summary>
    public string Text => Encoding.UTF8.GetString(Value.Span);

    /// <summary>When a delayed job may begin; null if the job was not delayed.</summary>
    public DateTimeOffset? Due { get; internal init; }

    /// <summary>For a dead letter: the type and the message of its last error.</summary>
    public string? Error { get; internal init; }

    /// <summary>For a dead letter: the exception with its inner exceptions and its stack, if the worker has stored them.</summary>
    public string? ErrorDetails { get; internal init; }

    /// <summary>For a dead letter: when its last attempt failed; null if the worker has not stored that time.</summary>
    public DateTimeOffset? FailedAt { get; internal init; }
}
