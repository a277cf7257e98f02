using Keva.Journal;
using Keva.Raft.Messages;

namespace Keva.Node.Group.FailureDetection;

/// <summary>
/// Knows whether this node's journal takes writes. The journal reports a full disk itself. It cannot report a disk that hangs, so this
/// class checks how long the current disk operation has lasted.
/// </summary>
/// <param name="busyFor">Returns how long the current disk operation has lasted.</param>
internal sealed class JournalMonitor(Func<TimeSpan> busyFor)
{
    /// <summary>If one disk operation takes this long, the disk counts as stalled. Any usable disk is faster.</summary>
    public static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(4);

    private StorageProblemKind? problem;

    /// <summary>Whether the disk works and is only full. The journal's reserve then still takes a few writes.</summary>
    public bool LacksOnlySpace => problem == StorageProblemKind.DiskFull;

    /// <param name="reported">What the journal has reported; null when it takes writes again.</param>
    public void OnProblem(StorageProblem? reported) => problem = reported?.Kind;

    public JournalCondition Check() => problem switch
    {
        null when busyFor() < StallTimeout => JournalCondition.TakesWrites,
        null or StorageProblemKind.Unavailable => JournalCondition.DiskStalls,
        _ => JournalCondition.DiskFull,
    };
}
