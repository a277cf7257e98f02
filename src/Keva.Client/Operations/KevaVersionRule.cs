namespace Keva.Client.Operations;

/// <summary>A rule that makes the cluster keep the last versions of all keys with a prefix.</summary>
/// <param name="Prefix">The beginning of the keys.</param>
/// <param name="Count">How many versions each key keeps, the present value included.</param>
/// <param name="MaxBytes">The budget for all versions together.</param>
/// <param name="Versions">How many versions there are now.</param>
/// <param name="UsedBytes">How much of the budget these versions take.</param>
public sealed record KevaVersionRule(string Prefix, int Count, long MaxBytes, long Versions, long UsedBytes);
