namespace Keva.Serf.Wire;

/// <summary>A message of memberlist. Its fields are described in memberlist 0.2.2, net.go.</summary>
internal closed record MemberlistMessage;

/// <summary>
/// Asks the node <paramref name="Node"/> for an acknowledgement. The acknowledgement goes to the source address if there is one.
/// </summary>
internal sealed record Ping(uint SequenceNumber, string Node, byte[]? SourceAddress, ushort SourcePort, string SourceNode)
    : MemberlistMessage;

/// <summary>Asks a node to ping the target on behalf of the source node.</summary>
internal sealed record IndirectPing(
    uint SequenceNumber,
    byte[]? Target,
    ushort Port,
    string Node,
    bool WantsNack,
    byte[]? SourceAddress,
    ushort SourcePort,
    string SourceNode)
    : MemberlistMessage;

internal sealed record AckResponse(uint SequenceNumber, byte[]? Payload) : MemberlistMessage;

internal sealed record NackResponse(uint SequenceNumber) : MemberlistMessage;

internal sealed record ErrorMessage(string Error) : MemberlistMessage;

internal sealed record Suspect(uint Incarnation, string Node, string From) : MemberlistMessage;

/// <summary>The node <paramref name="Node"/> is dead. If the message is from the node itself, the node has left.</summary>
internal sealed record Dead(uint Incarnation, string Node, string From) : MemberlistMessage;

/// <summary>
/// The node <paramref name="Node"/> is alive. <paramref name="Address"/>, <paramref name="Meta"/> and
/// <paramref name="Version"/> are kept as they arrived, because other nodes compare them byte by byte.
/// </summary>
internal sealed record Alive(uint Incarnation, string Node, byte[]? Address, ushort Port, byte[]? Meta, byte[]? Version)
    : MemberlistMessage;

/// <summary>A message of the layer above. Its content begins with that layer's own type byte.</summary>
internal sealed record UserMessage(byte[] Content) : MemberlistMessage;

internal sealed record PushPull(bool Join, IReadOnlyList<PushPullNode> Nodes, byte[] UserState) : MemberlistMessage;

/// <summary>What one side of a push/pull knows about a node.</summary>
internal sealed record PushPullNode(
    string Name, byte[]? Address, ushort Port, byte[]? Meta, uint Incarnation, NodeState State, byte[]? Version);

/// <summary>The state of a node in memberlist. The numbers are those of the protocol.</summary>
internal enum NodeState
{
    Alive = 0,
    Suspect = 1,
    Dead = 2,
    Left = 3,
}
