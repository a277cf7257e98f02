namespace Keva.Linearizability;

/// <summary>
/// Encodes the state of a key as a number. The number captures only what later answers depend on. Numbers up to <see cref="Present"/> have
/// a fixed meaning. Each higher number stands for a value that was written by several set operations and appears in at least one answer.
/// </summary>
internal static class RegisterState
{
    /// <summary>Only for conditions: the key may be in any state.</summary>
    public const int Any = -1;

    public const int Absent = 0;

    /// <summary>
    /// As a state, this means that the key has a value that no later answer contains. As a condition, it means that the key must exist,
    /// with any value.
    /// </summary>
    public const int Present = 1;

    public const int FirstShared = 2;

    public static bool Allows(int condition, int state) =>
        condition == Any || condition == state || (condition == Present && state != Absent);
}
