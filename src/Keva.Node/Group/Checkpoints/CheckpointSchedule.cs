using Keva.Store;

namespace Keva.Node.Group.Checkpoints;

/// <summary>Decides when to write the checkpoint: after each interval, when the group is idle, and when the log has grown long.</summary>
internal sealed class CheckpointSchedule(TimeSpan interval, CheckpointLag lag)
{
    private const int MinTicksPerInterval = 6;

    // Under a heavy load, the log reaches its limit within these ticks. So such a load causes no additional writes.
    private const int MinTicksBeforeEarlyWrite = 4;

    // Even with a long interval, the schedule must soon notice that clients have stopped writing.
    private static readonly TimeSpan MaxTickInterval = TimeSpan.FromSeconds(5);

    private int ticksSinceWrite;
    private long appliedAtLastTick;

    public TimeSpan TickInterval => interval / TicksPerInterval;

    /// <summary>
    /// Whether the last write failed, for example because the disk is full. The next attempt then waits for a tick, even if the log grows
    /// quickly in the meantime.
    /// </summary>
    public bool IsPostponed { get; private set; }

    private int TicksPerInterval => Math.Max(MinTicksPerInterval, (int)Math.Ceiling(interval / MaxTickInterval));

    public bool IsDueByLogSize(StateMachine state) => !IsPostponed && lag.IsDue(state);

    /// <summary>Returns whether a write is due.</summary>
    public bool Tick(StateMachine state)
    {
        // On an idle node, writing early delays no request, and makes the next restart faster.
        var isIdle = state.AppliedIndex == appliedAtLastTick;
        appliedAtLastTick = state.AppliedIndex;
        return ++ticksSinceWrite >= TicksPerInterval || isIdle || (ticksSinceWrite >= MinTicksBeforeEarlyWrite && lag.HasOutgrown(state));
    }

    public void OnWriteStarted() => ticksSinceWrite = 0;

    public void OnCheckpointAdvanced() => IsPostponed = false;

    /// <summary>The journal grows until a write succeeds. So the retry is due at the next tick, and not after a whole interval.</summary>
    public void OnWriteFailed()
    {
        IsPostponed = true;
        ticksSinceWrite = TicksPerInterval;
    }
}
