namespace Keva.Api;

/// <summary>The answer to <c>GET /v1/locks</c>.</summary>
/// <param name="Next">The parameter <c>after</c> for the next page; null on the last page.</param>
internal sealed record LocksModel(IReadOnlyList<LockModel> Locks, string? Next = null);

/// <summary>A lock that a session holds.</summary>
/// <param name="Waiting">How many sessions wait.</param>
/// <param name="Waiters">The first of these sessions, in the order in which they will get the lock.</param>
internal sealed record LockModel(string Name, LockClaimModel Holder, int Waiting, IReadOnlyList<LockClaimModel> Waiters);

/// <summary>A session that holds a lock or waits for it.</summary>
/// <param name="Name">What the client calls itself; null if it has sent no name.</param>
internal sealed record LockClaimModel(string? Name, long Fence, bool Revoked);
