namespace Keva.Store;

/// <summary>
/// The hash of the state after the entry at <paramref name="Index"/>. Replicas compare these hashes to detect that their states have
/// diverged.
/// </summary>
internal readonly record struct StateMark(long Index, UInt128 Hash);
