using Keva.Node.Offline;
using Keva.Node.State;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Store;

namespace Keva.Node.Placement.Repairs;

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
            var server = Recovery.Combine(journal, applied, checkpoint.Configuration ?? journal.StartConfiguration ?? first);
            Apply(server.Log, state);
            return new StoredGroup(server, applied, keys, state);
        }
        catch (Exception exception) when (exception is RecoveryException or StoreInvariantException)
        {
            throw new ClusterRecoveryException(exception.Message, exception);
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
