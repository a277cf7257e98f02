namespace Keva.Node.Contracts;

/// <summary>How long a client lets its write wait for room in the log. Once a write is in the log, nothing takes it back.</summary>
/// <param name="MaxWait">Null if the client has not said so.</param>
/// <param name="Gone">Cancelled if the client disconnects. It does not travel between nodes.</param>
internal readonly record struct Patience(TimeSpan? MaxWait, CancellationToken Gone);
