namespace Keva.Cli.Commands.Verification;

/// <summary>
/// A period in which a node did not serve requests. Its start and end are timestamps from the clock of the verification run.
/// </summary>
/// <param name="node">The name of the node.</param>
/// <param name="wasLeader">Whether the node was the leader when it failed.</param>
/// <param name="reason">The error of the first failed request.</param>
/// <param name="began">When the first failed request was sent.</param>
internal sealed class NodeOutage(string node, bool wasLeader, string reason, long began)
{
    public string Node => node;

    public bool WasLeader => wasLeader;

    public string Reason => reason;

    public long Began => began;

    /// <summary>When the node recovered; null if it has not recovered yet.</summary>
    public long? Ended { get; set; }

    /// <summary>The longest pause between acknowledged writes that this failure could have caused.</summary>
    public long LongestPause { get; set; }
}
