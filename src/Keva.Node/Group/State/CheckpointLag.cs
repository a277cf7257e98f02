using Keva.Node.Journaling;
using Keva.Store;

namespace Keva.Node.Group.State;

/// <summary>Measures how far the checkpoint of a group lags behind its state.</summary>
internal sealed class CheckpointLag(JournalSettings settings, long checkpointed)
{
    // Until the next checkpoint, each entry and each changed key takes about this much memory, however short it is.
    private const int MinBytesPerChange = 160;

    // The total size of the applied commands at three moments: now, when the running checkpoint write began, and when the last successful
    // checkpoint write began.
    private long appliedBytes;
    private long bytesAtBegin;
    private long checkpointedBytes;

    // The applied index of the running checkpoint write, and the memory that the write will free; null while no write runs.
    private (long Index, long Bytes)? running;

    /// <summary>The last index that the checkpoint covers.</summary>
    public long Checkpointed { get; private set; } = checkpointed;

    /// <summary>The memory that the running checkpoint write will free.</summary>
    public long BytesBeingWritten => running?.Bytes ?? 0;

    /// <summary>The memory that only a later checkpoint write can free.</summary>
    public long BytesWaiting(StateMachine state) => Math.Max(
        appliedBytes - (running is null ? checkpointedBytes : bytesAtBegin),
        MinBytesPerChange * Math.Max(state.DirtyCount, state.AppliedIndex - (running?.Index ?? Checkpointed)));

    /// <summary>Whether the lag has reached one of the limits in the settings.</summary>
    public bool IsLong(StateMachine state) =>
        state.AppliedIndex - Checkpointed >= settings.CheckpointMaxLogEntries
        || appliedBytes - checkpointedBytes >= settings.CheckpointMaxLogBytes;

    public void OnApplied(int commandBytes) => appliedBytes += commandBytes;

    /// <summary>Call this before the delta is taken from the state.</summary>
    public void OnWriteBegins(StateMachine state) => (running, bytesAtBegin) = ((state.AppliedIndex, BytesWaiting(state)), appliedBytes);

    public void OnWriteEnded(bool hasSucceeded)
    {
        if (hasSucceeded)
        {
            (Checkpointed, checkpointedBytes) = (running!.Value.Index, bytesAtBegin);
        }

        running = null;
    }

    /// <summary>A snapshot has replaced both the checkpoint and the state.</summary>
    public void OnReplaced(long index) => (Checkpointed, checkpointedBytes) = (index, appliedBytes);
}
