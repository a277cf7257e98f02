using Keva.Journal.Checkpoints;
using Keva.Node.Base;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Gossip;
using Keva.Node.Journaling;
using Keva.Node.Transport;
using Keva.Raft;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Hosting;

/// <summary>Everything in the outside world that a node uses. The simulator replaces each of these parts.</summary>
/// <param name="Journal">Stores the log.</param>
/// <param name="Checkpoints">Stores the checkpoint.</param>
/// <param name="Network">Connects the node to the other nodes.</param>
/// <param name="Gossip">Exchanges gossip with other nodes, and with Serf agents.</param>
/// <param name="GossipKeys">The keys that encrypt gossip.</param>
/// <param name="Identities">Stores the node's identity.</param>
/// <param name="Clock">The monotonic time, and the time of day.</param>
/// <param name="Random">
/// The source of all random choices of the node. It is used to seed the actors' own random generators, and only one actor uses it at a
/// time.
/// </param>
/// <param name="Logger">Receives the node's log lines.</param>
/// <param name="Observer">Inspects the state of the node, for example in the simulator; may be null.</param>
/// <param name="Statistics">Receives the statistics of the actors; may be null.</param>
internal sealed record NodePorts(
    JournalPlugin Journal,
    ICheckpointStore Checkpoints,
    IPeerNetwork Network,
    IGossipNetwork Gossip,
    IGossipKeys GossipKeys,
    IIdentityStore Identities,
    TimeProvider Clock,
    Random Random,
    ILogger Logger,
    INodeObserver? Observer = null,
    NodeStatistics? Statistics = null)
{
    /// <summary>The Akka cluster; null if the node does not take part in it.</summary>
    public IActorCluster? ActorCluster { get; init; }

    /// <summary>The version that the node reports to other nodes.</summary>
    public string Version { get; init; } = NodeVersion.Text;

    /// <summary>Opens the checkpoint store of a space, by the number of its Raft group.</summary>
    public required Func<GroupId, ICheckpointStore> SpaceCheckpoints { get; init; }

    /// <summary>Whether a checkpoint of the given space exists on disk, even one from before the node's last restart.</summary>
    public required Func<GroupId, bool> HasSpaceCheckpoint { get; init; }

    /// <summary>When the journal was last written before this process started; null if that is not known.</summary>
    internal DateTimeOffset? LastWriteBeforeStart { get; init; }

    /// <summary>Like <see cref="Clock"/>, but its timestamps also count the time in which the machine sleeps.</summary>
    internal TimeProvider BootClock { get; init; } = BootClockFor(Clock);

    internal HistoryFiles History { get; init; } = HistoryFiles.None;

    /// <summary>
    /// Looks for backups with keys, without blocking. Calls back with a clause that says where they are, or with null if there are none.
    /// </summary>
    internal Action<Action<string?>> FindBackups { get; init; } = static completed => completed(null);

    internal SaveFile SaveFile { get; init; } = static (_, _, completed) => completed("the node has no working directory");

    /// <summary>Closes and deletes the checkpoint store of a space that no longer exists.</summary>
    public Action<GroupId> DeleteSpaceCheckpoints { get; init; } = static _ => { };

    internal static TimeProvider BootClockFor(TimeProvider clock) => SuspendAwareClock.InPlaceOf(clock);
}
