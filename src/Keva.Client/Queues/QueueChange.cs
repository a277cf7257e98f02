namespace Keva.Client.Queues;

/// <summary>A change of one of a queue's keys.</summary>
/// <param name="Stored">The key as a list would show it, but without its version.</param>
/// <param name="IsSet">False if the key was deleted, or has expired.</param>
internal readonly record struct QueueChange(KevaKey Stored, bool IsSet);
