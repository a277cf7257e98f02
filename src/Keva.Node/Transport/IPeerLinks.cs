using Keva.Node.Health;

namespace Keva.Node.Transport;

/// <summary>The links beneath a node's connections: their relays and their encryption. Any thread may use this interface.</summary>
internal interface IPeerLinks
{
    /// <summary>The detours in which this node takes part.</summary>
    IReadOnlyList<Detour> Detours { get; }

    /// <inheritdoc cref="MemberHealth.HasUnusableCertificate"/>
    bool HasUnusableCertificate { get; }

    /// <summary>Says who the other members are, because only members may use relays.</summary>
    void SetMembers(IReadOnlyList<PeerTarget> members);
}
