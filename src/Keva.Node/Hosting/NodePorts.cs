using Akka.Actor;
using Keva.Journal.Checkpoints;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Gossip;
using Keva.Node.Journaling;
using Keva.Node.Memory;
using Keva.Node.Recovery.Executor;
using Keva.Node.Security.Admission;
using Keva.Node.Transport;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Hosting;

/// <summary>
/// Everything outside a node that the node uses. <see cref="KevaNode"/> supplies a real machine, and the simulator a simulated one.
/// </summary>
internal sealed record NodePorts
{
    // Time

    /// <summary>The monotonic time, the time of day, and all timers.</summary>
    public required TimeProvider Clock { get; init; }

    /// <summary>Like <see cref="Clock"/>, but its timestamps also count the time in which the machine sleeps.</summary>
    public required TimeProvider BootClock { get; init; }

    /// <summary>The monotonic time by which revisions advance.</summary>
    public required TimeProvider RevisionClock { get; init; }

    /// <summary>How long a request waits for a gateway that does not answer.</summary>
    public required TimeSpan AnswerTimeout { get; init; }

    // Chance

    /// <summary>Seeds the actors' own random generators. Only one actor uses it at a time.</summary>
    public required Random Random { get; init; }

    /// <summary>Generates an id that is hard to guess. Any thread may call this.</summary>
    public required Func<UInt128> NewId { get; init; }

    // Disk and memory

    public required JournalPlugin Journal { get; init; }

    /// <summary>The checkpoint of group 0.</summary>
    public required ICheckpointStore Checkpoints { get; init; }

    public required ISpaceCheckpoints SpaceCheckpoints { get; init; }

    public required IIdentityStore Identities { get; init; }

    public required HistoryFiles History { get; init; }

    public required SaveFile SaveFile { get; init; }

    /// <summary>When the journal was last written before this process started; null if that is not known.</summary>
    public required DateTimeOffset? LastWriteBeforeStart { get; init; }

    /// <summary>The working directory, as a recovery uses it.</summary>
    public required IRepairDirectory Directory { get; init; }

    public required IBackupStorage Backups { get; init; }

    /// <summary>Reads the file that <c>membership.desired-state</c> names.</summary>
    public required Func<byte[]> ReadDesiredState { get; init; }

    public required NodeMemory Memory { get; init; }

    /// <summary>Called on a background thread when the node has given up much memory, and is about to need as much again.</summary>
    public required Action CollectGarbage { get; init; }

    // Network

    public required IPeerNetwork Network { get; init; }

    public required IPeerLinks Links { get; init; }

    /// <summary>Exchanges gossip with other nodes, and with Serf agents.</summary>
    public required IGossipNetwork Gossip { get; init; }

    public required IGossipKeys GossipKeys { get; init; }

    /// <summary>Null if the network has no addresses, as in the simulator.</summary>
    public required AddressAdmission? Admission { get; init; }

    // Clients, and those who watch the node

    /// <summary>Creates the servers through which clients reach the node. The node starts, stops and disposes of them.</summary>
    public required Func<NodeParts, IFront> CreateFront { get; init; }

    /// <summary>The version that the node reports to other nodes.</summary>
    public required string Version { get; init; }

    public required ILogger Logger { get; init; }

    /// <summary>Gets the lines that say who has deleted a prefix or a range.</summary>
    public required ILogger AccessLogger { get; init; }

    public required NodeStatistics Statistics { get; init; }

    /// <summary>Inspects the state of the node; null outside the simulator.</summary>
    public required INodeObserver? Observer { get; init; }

    // The process

    /// <summary>The node has left its cluster, and asks to be stopped.</summary>
    public required Action OnLeft { get; init; }

    /// <summary>An actor has failed, and the node must end at once. Called on any thread.</summary>
    public required Action<IActorRef, Exception> OnFailure { get; init; }

    /// <summary>Stops the node, and starts it again, for a step of a recovery. Null if the node's host cannot do that.</summary>
    public required Action? Restart { get; init; }
}

/// <summary>The actor system in which a node runs.</summary>
/// <param name="RootName">The name of the parent of the node's actors.</param>
/// <param name="Cluster">The Akka cluster; null if the node does not take part in it.</param>
internal sealed record ActorSystemPort(ActorSystem System, string RootName, IActorCluster? Cluster);
