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

    /// <param name="inFile">The number that this node has just read.</param>
    /// <param name="logged">Null if the log has no number.</param>
    /// <param name="isTerminating">Whether the node waits to stop. Kubernetes no longer updates the file of such a node.</param>
    public bool ShouldWrite(int inFile, DesiredMembers? logged, bool isTerminating)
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

        return logged is null || logged.Revision == changedAt || !logged.IsRecent;
    }

    // The number 0 removes nobody.
    private static bool RemovesFewer(int one, int other) => other != 0 && (one == 0 || one > other);
}
