using Keva.Journal;
using Keva.Raft.Messages;

namespace Keva.Node.Group.FailureDetection;

/// <summary>
/// Knows whether this node's journal takes writes. The journal reports a full disk itself. It cannot report a disk that hangs, so this
/// class checks how long the current disk operation has lasted.
/// </summary>
/// <param name="busyFor">Returns how long the current disk operation has lasted.</param>
/// <param name="stalledBy">
/// Returns the present cause of a stall, if the journal knows one. The journal reports only the first cause, and only to groups that have
/// written since the node started.
/// </param>
internal sealed class JournalMonitor(Func<TimeSpan> busyFor, Func<StorageProblemKind?> stalledBy)
{
    /// <summary>If one disk operation takes this long, the disk counts as stalled. Any usable disk is faster.</summary>
    public static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(4);

    private StorageProblemKind? reportedProblem;

    /// <summary>Whether the disk works and is only full. The journal's reserve then still takes a few writes.</summary>
    public bool LacksOnlySpace => Problem == StorageProblemKind.DiskFull && busyFor() < StallTimeout;

    private StorageProblemKind? Problem => stalledBy() ?? reportedProblem;

    /// <param name="reported">What the journal has reported; null when it takes writes again.</param>
    public void OnProblem(StorageProblem? reported) => reportedProblem = reported?.Kind;

    public JournalCondition Check() => Problem switch
    {
        null when busyFor() < StallTimeout => JournalCondition.TakesWrites,
        null or StorageProblemKind.Unavailable => JournalCondition.DiskStalls,
        _ => JournalCondition.DiskFull,
    };
}
