using Keva.Node.Memory;
using Keva.Raft;
using Keva.Raft.Driver;

namespace Keva.Node.Group.Consensus;

/// <summary>Tells a group's driver how much of the node's memory its log may keep behind the checkpoint.</summary>
internal sealed class LogBudget(RaftDriver driver, RaftOptions options, NodeMemory.Account memory)
{
    private LogIndex checkpoint;
    private long dataBytesAtCheckpoint;

    private LogShare Share =>
        LogShare.Of(options.RetainedLogBytes, memory.Node.Budgets.FollowerLogBytes, memory.Node.GroupCount, dataBytesAtCheckpoint);

    public void OnCheckpoint(LogIndex index)
    {
        checkpoint = index;
        dataBytesAtCheckpoint = memory.UsedBytes;
        driver.LogShare = Share;
        driver.OnCheckpoint(checkpoint);
    }

    /// <summary>If the node has gained another group, this group gives up a part of its log.</summary>
    public void Update()
    {
        if (Share != driver.LogShare)
        {
            OnCheckpoint(checkpoint);
        }
    }
}
