namespace Keva.Cli.Commands.Verification;

/// <summary>A Raft group in which a run has keys.</summary>
/// <param name="Space">The prefix of the space; null for group 0.</param>
/// <param name="Prefix">The prefix of the run's keys in this group. The run touches no other keys.</param>
internal sealed record VerifiedGroup(string? Space, string Prefix)
{
    /// <summary>The key with which the run tests whether the group serves. This key is in no history.</summary>
    public string ProbeKey => Prefix + "0";
}
