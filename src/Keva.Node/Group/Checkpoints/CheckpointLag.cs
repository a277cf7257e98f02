using Keva.Node.Journaling;
using Keva.Store;

namespace Keva.Node.Group.Checkpoints;

/// <summary>Measures how far the checkpoint of a group lags behind its state, and says when the lag is worth a write.</summary>
/// <remarks>
/// A write of the checkpoint rewrites each block with a changed key. If the changes are scattered, that is the whole file, however few they
/// are. So the log between two writes grows with the blocks that have changed. The price is memory, and a longer replay after a crash.
/// </remarks>
internal sealed class CheckpointLag(JournalSettings settings, long checkpointed)
{
    // Until the next checkpoint, each entry and each changed key takes about this much memory, however short it is.
    private const int MinBytesPerChange = 160;

    private const int BlockBytes = 32 << 10;
    private const int MinKeysToEstimate = 1024;

    // With this share, the checkpoint costs about as many written bytes as the journal does.
    private const double LogPerRewrittenByte = 0.4;

    // If the changed records are at most this share of the log, then keys are being overwritten, and the log may grow by this factor.
    private const double MaxShareIfOverwritten = 0.8;
    private const int LogPerOverwrittenByte = 4;

    private const long MinOutgrownBytes = 8 << 20;
    private const int OutgrownFactor = 8;

    // The highest worthwhile size of the log since the last write began, and the one before that write.
    private long worthwhileBytes;
    private long worthwhileAtBegin;
    private int nextEstimateAt = MinKeysToEstimate;

    // The total size of the applied commands at three moments: now, when the running checkpoint write began, and when the last successful
    // checkpoint write began.
    private long appliedBytes;
    private long bytesAtBegin;
    private long checkpointedBytes;

    // The applied index of the running checkpoint write, and the memory that the write will free; null while no write runs.
    private (long Index, long Bytes)? running;

    /// <summary>The last index that the checkpoint covers.</summary>
    public long Checkpointed { get; private set; } = checkpointed;

    /// <summary>The total size of the applied commands.</summary>
    public long AppliedBytes => appliedBytes;

    /// <summary>The memory that the running checkpoint write will free.</summary>
    public long BytesBeingWritten => running?.Bytes ?? 0;

    /// <summary>How much log the group wants to hold. It falls only after a checkpoint, when the log has shrunk, too.</summary>
    public long WantedBytes => Math.Max(worthwhileBytes, running is null ? 0 : worthwhileAtBegin);

    private long CommandBytesWaiting => appliedBytes - (running is null ? checkpointedBytes : bytesAtBegin);

    /// <summary>The memory that only a later checkpoint write can free.</summary>
    public long BytesWaiting(StateMachine state) => Math.Max(
        CommandBytesWaiting,
        MinBytesPerChange * Math.Max(state.DirtyCount, state.AppliedIndex - (running?.Index ?? Checkpointed)));

    /// <summary>Whether the lag has reached one of the limits in the settings, and is worth a write.</summary>
    public bool IsDue(StateMachine state) => BytesWaiting(state) >= worthwhileBytes
        && (state.AppliedIndex - Checkpointed >= settings.CheckpointMaxLogEntries
            || appliedBytes - checkpointedBytes >= settings.CheckpointMaxLogBytes);

    /// <summary>Whether the log is far larger than all data, so that a short write would free much memory.</summary>
    public bool HasOutgrown(StateMachine state) =>
        settings.LogGrowsWithData && appliedBytes - checkpointedBytes >= Math.Max(MinOutgrownBytes, OutgrownFactor * state.UsedBytes);

    /// <summary>Call this after the state has changed.</summary>
    public void OnChanged(StateMachine state)
    {
        // A checkpoint copies only the last value of each key. Large values replay quickly, so waiting costs little but memory.
        var areLarge = state.DirtyBytes >= (long)LargeValues.MinBytes * state.DirtyCount;
        if (settings.LogGrowsWithData && areLarge && state.DirtyBytes <= MaxShareIfOverwritten * CommandBytesWaiting)
        {
            worthwhileBytes = Math.Max(worthwhileBytes, LogPerOverwrittenByte * state.DirtyBytes);
        }

        if (!settings.LogGrowsWithData || state.DirtyCount < nextEstimateAt)
        {
            return;
        }

        nextEstimateAt = state.DirtyCount + (state.DirtyCount / 4);
        var rewritten = Math.Min(state.UsedBytes, state.EstimateDirtyRuns() * BlockBytes);
        worthwhileBytes = Math.Max(worthwhileBytes, (long)(LogPerRewrittenByte * rewritten));
    }

    public void OnApplied(int commandBytes) => appliedBytes += commandBytes;

    /// <summary>Call this before the delta is taken from the state.</summary>
    /// <param name="cut">The delta, if it was taken earlier; otherwise null.</param>
    public void OnWriteBegins(StateMachine state, CutDelta? cut)
    {
        running = cut is null
            ? (state.AppliedIndex, BytesWaiting(state))
            : (cut.Delta.Metadata.AppliedIndex, cut.AppliedBytes - checkpointedBytes);
        bytesAtBegin = cut?.AppliedBytes ?? appliedBytes;
        worthwhileAtBegin = worthwhileBytes;
        worthwhileBytes = 0;
        nextEstimateAt = MinKeysToEstimate;
    }

    public void OnWriteEnded(bool hasSucceeded)
    {
        if (hasSucceeded)
        {
            Checkpointed = running!.Value.Index;
            checkpointedBytes = bytesAtBegin;
        }
        else
        {
            worthwhileBytes = WantedBytes;
        }

        running = null;
    }

    /// <summary>A snapshot has replaced both the checkpoint and the state.</summary>
    public void OnReplaced(long index)
    {
        Checkpointed = index;
        checkpointedBytes = appliedBytes;
    }
}
