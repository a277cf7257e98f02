using Keva.Node.Group.Checkpoints;
using Keva.Node.Placement.Replicas;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Store;
using Keva.Store.Rounds;
using Keva.Store.Spaces;

namespace Keva.Node.Recovery.Replicas;

/// <summary>The stored data of a Raft group that does not run on this node.</summary>
/// <param name="Server">The log.</param>
/// <param name="Checkpoint">The last entry in the checkpoint.</param>
/// <param name="CheckpointKeys">The number of keys in the checkpoint.</param>
/// <param name="State">
/// The state after all entries in the log. The node does not know whether the last ones are committed. After the loss of a majority, these
/// entries are treated as committed, because the cluster may have acknowledged them.
/// </param>
internal sealed record StoredGroup(RecoveredServer Server, EntryId Checkpoint, long CheckpointKeys, StateMachine State)
{
    private static readonly RecoveredLog NoLog = new(HardState.Initial, EntryId.Zero, StartConfiguration: null, []);

    /// <summary>The latest configuration in the log, committed or not.</summary>
    public ClusterConfiguration Configuration
    {
        get
        {
            for (var index = Server.Log.LastIndex; index > Server.Log.Start.Index; index = index.Previous())
            {
                if (Server.Log[index] is { Kind: EntryKind.Configuration } entry
                    && ClusterConfigurationCodec.TryDecode(entry.Payload.Span, out var configuration))
                {
                    return configuration;
                }
            }

            return Server.Configuration;
        }
    }

    /// <param name="journal">The content of the journal.</param>
    /// <param name="checkpoint">The content of the checkpoint. Its state machine is not copied: the result takes it over.</param>
    /// <param name="first">
    /// The Raft configuration with which the group began. Used if neither the journal nor the checkpoint contains a configuration.
    /// </param>
    /// <exception cref="ClusterRecoveryException">Journal and checkpoint do not match, or an entry cannot be read.</exception>
    public static StoredGroup Recover(RecoveredLog journal, CheckpointLoaded checkpoint, ClusterConfiguration first)
    {
        var state = checkpoint.State;
        var applied = new EntryId(new LogIndex(state.AppliedIndex), new Term(state.AppliedTerm));
        var keys = state.Count;
        try
        {
            var server = Raft.Driver.Recovery.Combine(journal, applied, checkpoint.Configuration ?? journal.StartConfiguration ?? first);
            Apply(server.Log, state);
            return new StoredGroup(server, applied, keys, state);
        }
        catch (Exception exception) when (exception is RecoveryException or StoreInvariantException)
        {
            throw new ClusterRecoveryException(exception.Message, exception);
        }
    }

    /// <summary>A node's replica of a space; null if the node has none.</summary>
    /// <param name="log">Null if the log is not available.</param>
    /// <exception cref="ClusterRecoveryException">Log and checkpoint do not match, or an entry cannot be read.</exception>
    public static StoredGroup? OfReplica(NodeId node, Space space, RecoveredLog? log, CheckpointLoaded checkpoint)
    {
        if (log is not null && StoredReplica.Of(node, space, log, checkpoint) is { IsComplete: true } stored)
        {
            return Recover(log, stored.Checkpoint, stored.First);
        }

        // If the node crashed while the replica was being created or deleted, the log may be missing. A running replica would then fetch
        // the data from other members. After a loss, the checkpoint may be the only copy that is left, so use it even without a log.
        return checkpoint.Configuration is { Members.IsEmpty: false } ? Recover(NoLog, checkpoint, ClusterConfiguration.Empty) : null;
    }

    /// <summary>Finds a node's copy of a space. In a rebuild, the former replica has the data until the new checkpoint has it.</summary>
    /// <param name="read">Reads the replica of one Raft group, and returns null if there is none.</param>
    public static async Task<T?> FindAsync<T>(Space space, SpaceTable table, Func<Space, Task<T?>> read)
        where T : class
    {
        var refill = table.RefillOf(space);
        return await read(refill is null ? space : space with { HasMoved = true })
            ?? (refill?.Origin is { } origin ? await read(origin) : null);
    }

    /// <summary>Ends the hold of a replica that will never run again, so that its copy has the writes of a decided round.</summary>
    /// <param name="main">The rounds in group 0.</param>
    public static void ResolveHold(string name, StateMachine state, RoundState main, DateTimeOffset now)
    {
        if (state.Rounds.Hold is not null)
        {
            var resolution = main.ResolutionFor(name).ToTransaction() with { Time = now.ToUnixTimeMilliseconds() };
            state.Apply(state.AppliedIndex + 1, state.AppliedTerm, resolution.Encode(default));
        }
    }

    private static void Apply(RaftLog log, StateMachine state)
    {
        for (var index = new LogIndex(state.AppliedIndex).Next(); index <= log.LastIndex; index = index.Next())
        {
            var entry = log[index];
            if (entry.Kind == EntryKind.Command)
            {
                state.Apply(index.Value, entry.Term.Value, entry.Payload);
            }
            else
            {
                state.ApplyEmpty(index.Value, entry.Term.Value);
            }
        }
    }
}
