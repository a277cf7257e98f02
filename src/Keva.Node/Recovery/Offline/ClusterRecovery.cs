using Keva.Journal.Directories;
using Keva.Node.Contracts;
using Keva.Node.Group.Checkpoints;
using Keva.Node.Placement.Counters;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Recovery.Replicas;
using Keva.Node.Recovery.Restores;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Rounds;
using Keva.Store.Spaces;

namespace Keva.Node.Recovery.Offline;

/// <summary>
/// If a majority is permanently lost, Raft has no way to continue, and an operator must choose a surviving node to continue from. This
/// class plans how to turn that node into a single-node cluster that keeps the node's data. The class writes nothing.
/// <para>
/// The new cluster begins with the state after the last entry of the node's log, and with an empty log, like a cluster that was restored
/// from a backup. Its first entry gets a later term than all terms that the node has seen. The new cluster keeps the table of spaces
/// (key prefixes with a Raft group of their own). A space serves again as soon as a majority of its nodes has joined the new cluster
/// (<see cref="SurvivorAdoption"/>). An operator rebuilds the other spaces.
/// </para>
/// </summary>
internal sealed class ClusterRecovery
{
    private ClusterRecovery(Survivor survivor, ClusterConfiguration configuration, EntryId start, StateMachine state)
    {
        Survivor = survivor;
        Configuration = configuration;
        Start = start;
        State = state;
    }

    /// <summary>The node as it is before the recovery.</summary>
    public Survivor Survivor { get; }

    /// <summary>The configuration of the new single-node cluster.</summary>
    public ClusterConfiguration Configuration { get; }

    /// <summary>The entry after which the log of the new cluster begins. No node has this entry in its log.</summary>
    public EntryId Start { get; }

    /// <summary>The state after all entries in the node's log.</summary>
    public StateMachine State { get; }

    /// <summary>
    /// The records with which the new cluster begins. Its layout is in doubt, because keys may have moved after this node's last entry. The
    /// copies of a slice stay, because they may be the only ones.
    /// </summary>
    public IEnumerable<KeyValueRecord> Records => State.From(default).Select(record => record.KeySpan.SequenceEqual(SystemKeys.Layout.Span)
        ? LayoutRecord.Create(RaftGroup.MainName, State.Spaces.Layout.InDoubt(), record.ModRevision)
        : record);

    /// <summary>The journal write that resets the log for the new cluster. It must be atomic.</summary>
    public JournalWrite Write =>
        new(GroupId.Zero, Sequence: 1, new HardState(Start.Term, NodeId.None), new LogReset(Start, Configuration), Entries: null);

    /// <param name="identity">The node, which must be a member of a cluster.</param>
    /// <param name="journal">The content of the node's journal.</param>
    /// <param name="checkpoint">The content of the node's checkpoint.</param>
    /// <exception cref="ClusterRecoveryException">Journal and checkpoint do not match, or the node was never a member.</exception>
    public static ClusterRecovery Plan(NodeIdentity identity, RecoveredLog journal, CheckpointLoaded checkpoint)
    {
        ClusterConfigurationCodec.TryDecode(identity.FirstConfiguration.Span, out var first);
        var group = StoredGroup.Recover(journal, checkpoint, first);
        var server = group.Server;
        var configurations = ConfigurationsOf(server);
        var survivor = new Survivor(
            identity.Node,
            identity.Name,
            new ClusterId(identity.Cluster),
            configurations[^1],
            server.HardState.Term,
            server.Log.Start,
            server.Log.LastEntry,
            group.Checkpoint,
            group.CheckpointKeys);

        // If the node was removed, take its addresses from the last configuration that contained it.
        var self = configurations.FindLast(configuration => configuration.Find(identity.Node) is not null)?.Find(identity.Node)
            ?? first.Find(identity.Node)
            ?? throw new ClusterRecoveryException(
                $"'{identity.Name}' has never been a member of the cluster whose log it holds, so it has nothing to recover. "
                + "Take another node");
        var alone = ClusterConfiguration.OfVoters([self], Math.Max(configurations[^1].CommandVersion, CommandVersions.Floor));
        var last = server.Log.LastEntry;
        var term = (server.HardState.Term > last.Term ? server.HardState.Term : last.Term).Next();
        return new ClusterRecovery(survivor, alone, new EntryId(last.Index.Next(), term), group.State);
    }

    /// <summary>Removes from the state what the lost nodes may have outdated. Call this once, before <see cref="Records"/>.</summary>
    internal void PrepareState(NodeIdentity identity, DateTimeOffset now)
    {
        var former = FormerClusters.Of(State, identity).Append(Survivor.Cluster.ToString());
        List<TransactionStep> steps =
        [
            TransactionStep.Set(SystemKeys.RecoveredFrom, RecoveryOrigin.Encode(Survivor.LastEntry)),
            TransactionStep.Set(SystemKeys.FormerClusters, FormerClusters.Encode(former)),
        ];

        // Later targets may be lost, so only the spaces' leaders know the possible voters.
        steps.AddRange(State.Spaces.All.Select(space =>
            TransactionStep.Set(SystemKeys.Space(space.Prefix.Span), (space with { EarlierTargets = null }).Encode())));
        steps.AddRange(State.Spaces.Leaving.Select(member => TransactionStep.Delete(SystemKeys.LeavingMember(member))));
        var last = State.TryGet(SystemKeys.Spaces.Span, out var counter) ? GroupCounter.Decode(counter.Value.Span) : 0;
        steps.Add(TransactionStep.Set(SystemKeys.Spaces, GroupCounter.Encode(GroupCounter.AfterLoss(last, now))));

        // The lost nodes may have begun further rounds. After the jump, the spaces and parts resolve the holds of all of them.
        var first = RestoredRevision.After(State.Rounds.Counter.Open, now);
        steps.Add(TransactionStep.Set(SystemKeys.Rounds, RoundCodec.Encode(new RoundCounter(first, RecoveredAt: first))));

        foreach (var step in steps)
        {
            State.Apply(State.AppliedIndex + 1, State.AppliedTerm, Transaction.Of(step).Encode(default));
        }
    }

    // Returns the node's Raft configurations in the order of the log. The list is never empty.
    private static List<ClusterConfiguration> ConfigurationsOf(RecoveredServer server)
    {
        var configurations = new List<ClusterConfiguration> { server.Configuration };
        for (var index = server.Log.Start.Index.Next(); index <= server.Log.LastIndex; index = index.Next())
        {
            var entry = server.Log[index];
            if (entry.Kind == EntryKind.Configuration)
            {
                configurations.Add(ClusterConfigurationCodec.TryDecode(entry.Payload.Span, out var configuration)
                    ? configuration
                    : throw new ClusterRecoveryException(
                        $"the configuration in entry {entry.Id} cannot be read, so the journal is damaged"));
            }
        }

        return configurations;
    }
}
