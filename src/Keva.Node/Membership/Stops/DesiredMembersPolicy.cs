using Keva.Node.Health;

namespace Keva.Node.Membership.Stops;

/// <summary>
/// Decides when a node writes the number <c>members</c> from its file into group 0. The files of the nodes change at different times, and
/// carry no version. So a node writes only if it has a reason to believe that its file is newer than the log.
/// </summary>
internal sealed class DesiredMembersPolicy
{
    private int? lastInFile;
    private bool isStarting = true;

    // The version of the number in the log when this node last saw its file change.
    private long? changedAt;

    /// <summary>
    /// The names of the members, by the number in their files. Only members that can still see and report a change count. Kubernetes no
    /// longer updates the file of a node that waits to stop.
    /// </summary>
    public static ILookup<int, string> FindLiveFiles(MemberRecords records, IEnumerable<MemberHealth> members) => members
        .Where(member => ClusterHealth.MayHelp(member.Standing) && records.InFiles.ContainsKey(member.Name))
        .Where(member => records.IntentOf(member.Name)?.Kind is not (StopKind.Termination or StopKind.Shutdown))
        .ToLookup(member => records.InFiles[member.Name], member => member.Name);

    /// <param name="inFile">The number that this node has just read.</param>
    /// <param name="logged">Null if the log has no number.</param>
    /// <param name="isTerminating">Whether the node waits to stop. Kubernetes no longer updates the file of such a node.</param>
    /// <param name="inLiveFiles">The numbers of <see cref="FindLiveFiles"/>.</param>
    public bool ShouldWrite(int inFile, DesiredMembers? logged, bool isTerminating, IEnumerable<int> inLiveFiles)
    {
        if (lastInFile is { } before && before != inFile)
        {
            changedAt = logged?.Revision;
        }

        lastInFile = inFile;

        // After a scale-up, only the new nodes have the new file. If the file is old instead, a higher number only delays a removal.
        isStarting &= logged is null || RemovesFewer(inFile, logged.Count);
        if (isStarting)
        {
            return true;
        }

        if (isTerminating || inFile == logged?.Count)
        {
            return false;
        }

        if (logged is null || logged.Revision == changedAt)
        {
            return true;
        }

        // Files may differ for good. Then the number that removes the fewest members stays in the log.
        var yields = RemovesFewer(logged.Count, inFile) && inLiveFiles.Any(other => RemovesFewer(other, inFile));
        return !logged.IsRecent && !yields;
    }

    // The number 0 removes nobody.
    private static bool RemovesFewer(int one, int other) => other != 0 && (one == 0 || one > other);
}
