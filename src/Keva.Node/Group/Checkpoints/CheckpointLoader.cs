using Keva.Journal;
using Keva.Journal.Checkpoints;
using Keva.Journal.Directories;
using Keva.Node.Group.State;
using Keva.Raft.History;
using Keva.Raft.Membership;
using Keva.Store;
using Keva.Store.Checkpoints;

namespace Keva.Node.Group.Checkpoints;

/// <summary>The state in the checkpoint. If there is no checkpoint, the state is empty and there is no configuration.</summary>
internal sealed record CheckpointLoaded(StateMachine State, ClusterConfiguration? Configuration)
{
    /// <inheritdoc cref="CheckpointMetadata.Terms"/>
    internal TermHistory Terms { get; init; } = TermHistory.Empty;
}

/// <summary>The checkpoint cannot be used. The message says why and what to do.</summary>
internal sealed record CheckpointRefused(string Problem);

/// <summary>
/// Builds the store's state while the checkpoint is being read, and reports the result. Runs on the thread that reads the checkpoint.
/// </summary>
/// <param name="beforeLoad">Called before the first record takes memory.</param>
internal sealed class CheckpointLoader(Action<object> report, Action? beforeLoad) : ICheckpointLoad
{
    private StateMachineLoader? loader;
    private CheckpointMetadata? metadata;

    /// <summary>For a state that replaces no other state.</summary>
    public CheckpointLoader(Action<object> report)
        : this(report, beforeLoad: null)
    {
    }

    public void Describe(CheckpointMetadata description, long recordCount)
    {
        beforeLoad?.Invoke();
        metadata = description;
        loader = new StateMachineLoader(CheckpointRecords.ToStore(description, recordCount));
    }

    public void Records(CheckpointRecord[] records)
    {
        loader!.Add(records.Length, i => CheckpointRecords.View(records[i]), ParallelLoop.Run);
    }

    public void Loaded(CheckpointMetadata? _)
    {
        if (loader is null)
        {
            report(new CheckpointLoaded(new StateMachine(), null));
            return;
        }

        var result = loader.Complete();
        report(result.StateMachine is { } state
            ? new CheckpointLoaded(state, metadata!.Configuration) { Terms = metadata.Terms }
            : new CheckpointRefused(
                $"the checkpoint is damaged: {result.Detail} Check the disk. Then {NodeReplacement.Advice}"));
    }

    public void Refused(StorageProblem problem) => report(new CheckpointRefused(problem.Message));
}
