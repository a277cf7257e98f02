namespace Keva.Node.Contracts.Statistics;

/// <summary>Counts the requests that span Raft groups. Any thread may use this class.</summary>
internal sealed class RoundStatistics
{
    private long requests;
    private long heldWrites;
    private long committed;
    private long aborted;
    private volatile IReadOnlyList<string> silentGroups = [];

    public long Requests => Volatile.Read(ref requests);

    public long HeldWrites => Volatile.Read(ref heldWrites);

    public long Committed => Volatile.Read(ref committed);

    public long Aborted => Volatile.Read(ref aborted);

    /// <summary>On the coordinator: the names of the groups that it leaves out of rounds.</summary>
    public IReadOnlyList<string> SilentGroups
    {
        get => silentGroups;
        set => silentGroups = value;
    }

    public void CountRequest(bool spansGroups) => Interlocked.Increment(ref spansGroups ? ref requests : ref heldWrites);

    public void CountRound(bool isCommitted) => Interlocked.Increment(ref isCommitted ? ref committed : ref aborted);
}
