namespace Keva.Cluster.Tests.Promises;

/// <summary>Ends a promise in a way that the table of differences can name. Any other exception is a plain failure.</summary>
/// <param name="result">An error code of the HTTP interface, or one of this class's constants.</param>
public sealed class DifferenceException(string result, string? detail = null) : Exception($"{result} {detail}")
{
    /// <summary>The front has no call for the promise.</summary>
    public const string NoCall = "no call";

    /// <summary>The calls succeed, but the promise holds only within each Raft group.</summary>
    public const string PerGroup = "per group";

    public string Result => result;
}
