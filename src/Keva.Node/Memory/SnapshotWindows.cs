namespace Keva.Node.Memory;

/// <summary>Divides the memory for chunks of snapshots among the transfers of all Raft groups. Any thread may use this class.</summary>
internal sealed class SnapshotWindows(long budgetBytes)
{
    private int transfers;

    public long BytesPerTransfer => budgetBytes / Math.Max(1, Volatile.Read(ref transfers));

    /// <param name="counted">The group's transfers that are counted so far. The group owns this variable.</param>
    /// <param name="running">The group's transfers now.</param>
    public void Count(ref int counted, int running)
    {
        if (running != counted)
        {
            Interlocked.Add(ref transfers, running - counted);
            counted = running;
        }
    }
}
