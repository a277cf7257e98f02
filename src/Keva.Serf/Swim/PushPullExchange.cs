using System.Net;
using Keva.Serf.Wire;

namespace Keva.Serf.Swim;

/// <summary>
/// Exchanges the whole state with another node: when joining a cluster, and from time to time with a random node. So
/// each node eventually learns what it has missed in the gossip.
/// </summary>
internal sealed class PushPullExchange(
    SerfOptions options, Random random, TimerQueue timers, NodeTable nodes, NodeStates states, IMemberlistListener listener)
{
    /// <summary>
    /// In a cluster of up to this many nodes, exchanges happen at the configured push/pull interval. Each time the cluster doubles beyond
    /// that size, the time between exchanges grows by one configured interval.
    /// </summary>
    private const int UnscaledNodes = 32;

    private bool isResyncScheduled;

    /// <summary>
    /// Returns the <see cref="StreamTable"/>, which opens TCP streams. This property is a function to break a circular dependency: the
    /// table needs this object to answer requests.
    /// </summary>
    public required Func<StreamTable> Streams { get; init; }

    public void Start()
    {
        var interval = options.Timing.PushPullInterval;
        timers.Schedule(interval * random.NextDouble(), Tick);
    }

    /// <summary>How often a node begins an exchange in a cluster with the given number of nodes.</summary>
    public static TimeSpan Interval(TimeSpan unscaled, int nodes) =>
        nodes <= UnscaledNodes ? unscaled : unscaled * (Math.Ceiling(Math.Log2(nodes) - Math.Log2(UnscaledNodes)) + 1);

    /// <param name="to">The address of the other node.</param>
    /// <param name="join">Whether this node joins the other's cluster.</param>
    /// <param name="ignoreOldEvents">Whether to ignore user events from before the exchange.</param>
    /// <param name="onFinished">Called at the end with null, or with the reason why the exchange failed.</param>
    public void SyncWith(IPEndPoint to, bool join, bool ignoreOldEvents, Action<ExchangeFailure?> onFinished) =>
        Streams().Open(
            to,
            LocalState(join),
            (answer, failure) => onFinished(answer is PushPull remote
                ? TryMerge(remote, ignoreOldEvents)
                : new ExchangeFailure(failure ?? "the answer does not belong to a push/pull")),
            options.Timing.StreamTimeout);

    /// <summary>Exchanges the state with a random node that is alive, if there is one.</summary>
    public void SyncWithRandom()
    {
        foreach (var node in nodes.Pick(1, node => node != states.Self && node.State == NodeState.Alive))
        {
            SyncWith(node.EndPoint, join: false, ignoreOldEvents: false, _ => { });
        }
    }

    /// <summary>
    /// Returns the state that this node sends. It does not include what this node learns from the other side in the same exchange.
    /// </summary>
    public PushPull LocalState(bool join) => new(join, [.. nodes.All.Select(node => node.ToPushPull())], listener.LocalState());

    /// <summary>Merges the other side's state. If this node refuses that state as a whole, returns the reason; otherwise null.</summary>
    public ExchangeFailure? TryMerge(PushPull remote, bool ignoreOldEvents)
    {
        if (ValidateVersions(remote.Nodes) is { } mismatch)
        {
            return new ExchangeFailure(mismatch);
        }

        if (remote.Nodes.FirstOrDefault(IsForeign) is { } foreign)
        {
            // The other side lists a node of another cluster. Refuse its whole state, and not only that node, because the events and the
            // remaining members in that state also belong to the other cluster.
            return new ExchangeFailure("the other side knows nodes of another cluster", TagsCodec.Decode(foreign.Meta));
        }

        if (remote.Nodes.Any(HasStaleAddressOfSelf))
        {
            ScheduleResync();
        }

        states.Merge(remote.Nodes);
        if (remote.UserState.Length > 0)
        {
            listener.MergeRemoteState(remote.UserState, remote.Join, ignoreOldEvents);
        }

        return null;
    }

    private void Tick()
    {
        timers.Schedule(Interval(options.Timing.PushPullInterval, nodes.Count), Tick);
        SyncWithRandom();
    }

    // Whether the other side lists a suspect or dead node that has this node's name but another address. That happens if this node has
    // moved to a new address, or has replaced a node with the same name. Other nodes accept the new address only after the old node has
    // been dead for DeadNodeReclaimTime. Until then, they ignore this node's alive message and do not pass it on, so this node must repeat
    // the message.
    private bool HasStaleAddressOfSelf(PushPullNode node) =>
        node.State is NodeState.Suspect or NodeState.Dead
        && states.IsSelf(node.Name)
        && node.Address is { } address && !states.Self.HasAddress(address, node.Port) && states.Admits(node.Name, node.Meta);

    private void ScheduleResync()
    {
        if (isResyncScheduled || states.IsLeaving)
        {
            return;
        }

        isResyncScheduled = true;
        timers.Schedule(options.Timing.ProbeInterval, () =>
        {
            isResyncScheduled = false;
            SyncWithRandom();
        });
    }

    /// <summary>
    /// Whether the node is alive and belongs to another cluster. Dead nodes do not count: nodes of another cluster may have used this
    /// cluster's addresses earlier, and Serf agents remember dead nodes for a long time.
    /// </summary>
    private bool IsForeign(PushPullNode node) =>
        node.State is NodeState.Alive or NodeState.Suspect && !states.IsSelf(node.Name) && !states.Admits(node.Name, node.Meta);

    /// <summary>Every node must use a version that all other nodes support (memberlist 0.2.2, verifyProtocol).</summary>
    private string? ValidateVersions(IReadOnlyList<PushPullNode> remote)
    {
        byte minProtocol = 0, maxProtocol = byte.MaxValue, minDelegate = 0, maxDelegate = byte.MaxValue;
        var versions = new List<(string Name, VersionVector Version)>();
        foreach (var node in remote)
        {
            var version = VersionVector.FromBytes(node.Version);
            versions.Add((node.Name, version));
            if (node.State == NodeState.Alive && node.Version is { Length: > 0 })
            {
                Narrow(version);
            }
        }

        foreach (var node in nodes.All)
        {
            versions.Add((node.Name, node.Version));
            if (node.State == NodeState.Alive)
            {
                Narrow(node.Version);
            }
        }

        var foreign = versions.Find(node =>
            node.Version.ProtocolCurrent < minProtocol || node.Version.ProtocolCurrent > maxProtocol
            || node.Version.DelegateCurrent < minDelegate || node.Version.DelegateCurrent > maxDelegate);
        return foreign.Name is null ? null : $"the protocol version of node '{foreign.Name}' is not compatible with all other nodes";

        void Narrow(VersionVector version)
        {
            minProtocol = Math.Max(minProtocol, version.ProtocolMin);
            maxProtocol = Math.Min(maxProtocol, version.ProtocolMax);
            minDelegate = Math.Max(minDelegate, version.DelegateMin);
            maxDelegate = Math.Min(maxDelegate, version.DelegateMax);
        }
    }
}

/// <summary>Why an exchange failed.</summary>
/// <param name="Reason">The reason, for an error message.</param>
/// <param name="ForeignTags">The tags of a node on the other side that belongs to another cluster, if that is the reason.</param>
internal sealed record ExchangeFailure(string Reason, IReadOnlyDictionary<string, string>? ForeignTags = null);
