using Keva.Serf.Wire;

namespace Keva.Serf.Swim;

/// <summary>
/// Changes the record of a node when a message says that the node is alive, suspect or dead. These are the rules of SWIM (section 4.2).
/// With them, all nodes come to agree on each node's state, in whatever order the messages arrive. A message with a higher incarnation
/// overrides one with a lower one, and only the node itself can raise its incarnation. At the same incarnation, dead overrides suspect, and
/// suspect overrides alive.
/// </summary>
internal sealed class NodeStates
{
    /// <summary>
    /// The most confirmations that a suspicion waits for. Serf agents wait for more if their suspicion multiplier is larger. But more than
    /// two confirmations give no better protection. Also, Keva's default multiplier is larger than Serf's only to offset Keva's shorter
    /// probe interval, which shortens the suspicion timeout. The larger multiplier is not meant to require more confirmations.
    /// </summary>
    private const int MaxConfirmations = 2;

    private readonly SerfOptions options;
    private readonly TimerQueue timers;
    private readonly NodeTable nodes;
    private readonly BroadcastQueue broadcasts;
    private readonly Awareness awareness;
    private readonly IMemberlistListener listener;
    private Action? onLeaveSent;

    public NodeStates(
        SerfOptions options,
        TimerQueue timers,
        NodeTable nodes,
        BroadcastQueue broadcasts,
        Awareness awareness,
        IMemberlistListener listener)
    {
        this.options = options;
        this.timers = timers;
        this.nodes = nodes;
        this.broadcasts = broadcasts;
        this.awareness = awareness;
        this.listener = listener;
        Self = new NodeRecord(options.Name, AddressBytes.ToBytes(options.Advertise.Address), (ushort)options.Advertise.Port);
    }

    public NodeRecord Self { get; }

    public bool IsLeaving { get; private set; }

    /// <summary>How many messages were ignored because a correctly working node would never send them.</summary>
    public long Ignored { get; private set; }

    /// <summary>Starts this node with incarnation 1, because other nodes ignore a new node with incarnation 0.</summary>
    public void Start(byte[] meta)
    {
        Self.Describe(Self.Address, Self.Port, meta, VersionVector.Ours.ToBytes());
        Self.Incarnation = 1;
        Self.SetState(NodeState.Alive, timers.Now);
        nodes.Add(Self);
        broadcasts.Add(MemberlistEncoder.Encode(Self.ToAlive()), Self.Name);
        listener.OnJoined(Self);
    }

    /// <summary>Announces the new metadata of this node, unless it has announced that it leaves.</summary>
    public void UpdateMeta(byte[] meta)
    {
        if (IsLeaving)
        {
            // The new incarnation would override the farewell. The others would see this node come back, and then fail.
            return;
        }

        Self.Describe(Self.Address, Self.Port, meta, Self.VersionBytes);
        Self.Incarnation++;
        broadcasts.Add(MemberlistEncoder.Encode(Self.ToAlive()), Self.Name);
        listener.OnUpdated(Self);
    }

    /// <summary>Announces that this node leaves. Calls <paramref name="onSent"/> when the message was gossiped often enough.</summary>
    public void Leave(Action onSent)
    {
        IsLeaving = true;
        onLeaveSent = onSent;
        OnDead(new Dead(Self.Incarnation, Self.Name, Self.Name));
    }

    public void OnAlive(Alive alive)
    {
        if (alive.Port == 0)
        {
            // Older Serf agents send port 0 to mean that they use the same port as the receiver.
            alive = alive with { Port = Self.Port };
        }

        var isSelf = IsSelf(alive.Node);
        if (isSelf && IsLeaving)
        {
            return;
        }

        if (!IsAcceptable(alive))
        {
            Ignored++;
            return;
        }

        var node = nodes.Find(alive.Node);
        if (!Admits(alive.Node, alive.Meta) && !(isSelf && Self.HasAddress(alive.Address!, alive.Port)))
        {
            // Ignore an alive message about a node of another cluster, even if a node with that name is known here. But if the message has
            // the known node's address and a higher incarnation, that node has moved to another cluster, so forget it.
            Ignored++;
            if (node is not null && !isSelf && alive.Incarnation > node.Incarnation && node.HasAddress(alive.Address!, alive.Port))
            {
                Expel(node);
            }

            return;
        }

        if (node is null)
        {
            if (alive.Incarnation == 0 || nodes.Count >= WireLimits.PushPullNodes)
            {
                Ignored++;
                return;
            }

            node = new NodeRecord(alive.Node, alive.Address!, alive.Port);
            nodes.Add(node);
        }

        var moves = !node.HasAddress(alive.Address!, alive.Port);
        if (moves && !MayChangeAddress(node))
        {
            listener.OnConflict(node, alive);
            return;
        }

        if (isSelf)
        {
            OnAliveAboutSelf(alive);
        }
        else if (moves || alive.Incarnation > node.Incarnation)
        {
            Accept(node, alive);
        }
    }

    /// <returns>Whether the suspicion is new, or one more node has confirmed it.</returns>
    public bool OnSuspect(Suspect suspect)
    {
        var node = nodes.Find(suspect.Node);
        if (node is null || suspect.Incarnation < node.Incarnation)
        {
            AnswerStaleAccusation(suspect.Node);
            return false;
        }

        if (node.Suspicion is { } running)
        {
            if (!running.Confirm(suspect.From))
            {
                return false;
            }

            Broadcast(suspect, suspect.Node);
            ArmSuspicion(node, running);
            return true;
        }

        if (node.State != NodeState.Alive)
        {
            return false;
        }

        if (IsSelf(suspect.Node))
        {
            Refute(suspect.Incarnation);
            return false;
        }

        Broadcast(suspect, suspect.Node);
        node.Incarnation = suspect.Incarnation;
        node.SetState(NodeState.Suspect, timers.Now);
        StartSuspicion(node, suspect.From);
        return true;
    }

    public void OnDead(Dead dead)
    {
        var node = nodes.Find(dead.Node);
        if (node is null || dead.Incarnation < node.Incarnation)
        {
            AnswerStaleAccusation(dead.Node);
            return;
        }

        node.DropSuspicion();
        if (node.IsGone)
        {
            return;
        }

        if (!IsSelf(dead.Node))
        {
            Broadcast(dead, dead.Node);
        }
        else if (IsLeaving)
        {
            broadcasts.Add(MemberlistEncoder.Encode(dead), dead.Node, onLeaveSent);
        }
        else
        {
            Refute(dead.Incarnation);
            return;
        }

        node.Incarnation = dead.Incarnation;
        node.SetState(dead.From == dead.Node ? NodeState.Left : NodeState.Dead, timers.Now);
        listener.OnLeft(node);
    }

    /// <summary>
    /// Merges another node's list of node states into this node's list. A node that the other side lists as dead only becomes a suspect
    /// here, with this node as the accuser. So if the node is back, it learns that others believe it to be dead, and can refute that.
    /// </summary>
    public void Merge(IReadOnlyList<PushPullNode> remote)
    {
        foreach (var node in remote)
        {
            switch (node.State)
            {
                case NodeState.Alive:
                    OnAlive(new Alive(node.Incarnation, node.Name, node.Address, node.Port, node.Meta, node.Version));
                    break;
                case NodeState.Left:
                    OnDead(new Dead(node.Incarnation, node.Name, node.Name));
                    break;
                default:
                    OnSuspect(new Suspect(node.Incarnation, node.Name, Self.Name));
                    break;
            }
        }
    }

    /// <summary>Whether a node with this name and this metadata may be in this cluster.</summary>
    public bool Admits(string name, byte[]? meta) => options.Admits is not { } admits || admits(name, TagsCodec.Decode(meta));

    public void ExpelStrangers()
    {
        foreach (var node in nodes.All.Where(node => node != Self && !Admits(node.Name, node.Meta)).ToList())
        {
            Expel(node);
        }
    }

    private void Expel(NodeRecord node)
    {
        node.DropSuspicion();

        // A running probe may still use the record. That probe must see that the node is gone.
        node.SetState(NodeState.Left, timers.Now);
        nodes.Remove(node);
        listener.OnExpelled(node);
    }

    public bool IsSelf(string name) => string.Equals(name, Self.Name, StringComparison.Ordinal);

    private static bool IsAcceptable(Alive alive) =>
        VersionVector.FromBytes(alive.Version).IsValid
        && AddressBytes.IsUsable(alive.Address)
        && alive.Node.Length is > 0 and <= WireLimits.NameBytes
        && (alive.Meta?.Length ?? 0) <= WireLimits.MetaBytes;

    private bool MayChangeAddress(NodeRecord node) => node.State switch
    {
        NodeState.Left => true,
        // A newly created record is also in the state Dead, but this method is never called for it. A new record takes its address from the
        // message being handled, so there is no change of address to check.
        NodeState.Dead => options.DeadNodeReclaimTime > TimeSpan.Zero && timers.Now - node.StateChange > options.DeadNodeReclaimTime,
        _ => false,
    };

    /// <summary>
    /// Another node may still gossip an alive message that this node sent before its restart. This method refutes such a message, so that
    /// all nodes get the current metadata.
    /// </summary>
    private void OnAliveAboutSelf(Alive alive)
    {
        var isCurrent = alive.Incarnation == Self.Incarnation
            && Same(alive.Meta, Self.Meta)
            && Same(alive.Version, Self.VersionBytes);
        if (alive.Incarnation >= Self.Incarnation && !isCurrent)
        {
            Refute(alive.Incarnation);
        }
    }

    private static bool Same(byte[]? a, byte[]? b) => a.AsSpan().SequenceEqual(b);

    private void Accept(NodeRecord node, Alive alive)
    {
        node.DropSuspicion();
        Broadcast(alive, alive.Node);
        var wasGone = node.IsGone;
        var isChanged = !Same(node.Meta, alive.Meta) || !node.HasAddress(alive.Address!, alive.Port);
        node.Incarnation = alive.Incarnation;
        node.Describe(alive.Address!, alive.Port, alive.Meta, alive.Version);
        node.SetState(NodeState.Alive, timers.Now);
        if (wasGone)
        {
            listener.OnJoined(node);
        }
        else if (isChanged)
        {
            listener.OnUpdated(node);
        }
    }

    // If another node reports this node as suspect or dead with an outdated incarnation, that accuser has missed this node's refutation.
    // The refutation is no longer in the gossip queue. So repeat the refutation: otherwise the accuser would get it only with its next
    // push/pull.
    private void AnswerStaleAccusation(string accused)
    {
        if (IsSelf(accused) && !IsLeaving)
        {
            broadcasts.Add(MemberlistEncoder.Encode(Self.ToAlive()), Self.Name);
        }
    }

    private void Refute(uint accused)
    {
        Self.Incarnation = Math.Max(Self.Incarnation, accused == uint.MaxValue ? accused : accused + 1);
        awareness.Apply(1);
        broadcasts.Add(MemberlistEncoder.Encode(Self.ToAlive()), Self.Name);
    }

    private void StartSuspicion(NodeRecord node, string accuser)
    {
        var timing = options.Timing;
        var minTimeout = Suspicion.MinTimeout(timing, nodes.Count);
        var expected = Math.Min(timing.SuspicionMultiplier - 2, MaxConfirmations);
        if (nodes.Count - 2 < expected)
        {
            // There are not enough other nodes to confirm the suspicion.
            expected = 0;
        }

        node.Suspicion = new Suspicion(accuser, expected, minTimeout, timing.SuspicionMaxTimeoutMultiplier * minTimeout, timers.Now);
        ArmSuspicion(node, node.Suspicion);
    }

    private void ArmSuspicion(NodeRecord node, Suspicion suspicion) =>
        suspicion.Arm(timers, () => OnSuspicionExpired(node, suspicion));

    private void OnSuspicionExpired(NodeRecord node, Suspicion suspicion)
    {
        if (timers.Now - suspicion.Deadline > options.Timing.ProbeInterval)
        {
            // The timer fired late, which means that this process was paused. A refutation may still be waiting to be read, so wait one
            // more probe interval.
            timers.Schedule(options.Timing.ProbeInterval, () => DeclareDead(node, suspicion));
            return;
        }

        DeclareDead(node, suspicion);
    }

    private void DeclareDead(NodeRecord node, Suspicion suspicion)
    {
        if (node.Suspicion == suspicion && node.State == NodeState.Suspect)
        {
            OnDead(new Dead(node.Incarnation, node.Name, Self.Name));
        }
    }

    private void Broadcast(MemberlistMessage message, string subject) => broadcasts.Add(MemberlistEncoder.Encode(message), subject);
}
