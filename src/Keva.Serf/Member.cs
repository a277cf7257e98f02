using System.Net;

namespace Keva.Serf;

/// <summary>The state of a member. The numbers are those of the protocol.</summary>
public enum MemberStatus
{
    None = 0,
    Alive = 1,
    Leaving = 2,
    Left = 3,
    Failed = 4,
}

/// <summary>What the cluster knows about a node.</summary>
/// <param name="Name">The node's unique name.</param>
/// <param name="Address">The address at which the node receives gossip.</param>
/// <param name="Tags">What the node says about itself, sorted by name in ordinal order.</param>
public sealed record Member(string Name, IPEndPoint Address, IReadOnlyDictionary<string, string> Tags, MemberStatus Status)
{
    public ProtocolVersions Versions { get; init; }

    /// <summary>The Lamport time of the member's latest known intent to join or leave.</summary>
    public ulong StatusTime { get; init; }
}

/// <summary>Which versions a node supports and uses, for both the memberlist protocol and the Serf protocol.</summary>
public readonly record struct ProtocolVersions(
    byte ProtocolMin, byte ProtocolMax, byte Protocol, byte DelegateMin, byte DelegateMax, byte Delegate);

/// <summary>The three Lamport clocks of a node: for intents to join and leave, for user events, and for queries.</summary>
public readonly record struct LamportTimes(ulong Members, ulong Events, ulong Queries);
