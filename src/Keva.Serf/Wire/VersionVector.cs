namespace Keva.Serf.Wire;

/// <summary>
/// The versions of the memberlist protocol and of the Serf protocol that a node supports and uses. Every alive message contains them as six
/// bytes. Serf agents read all six without checking the length, and crash if there are fewer. So Keva always writes six, and checks the
/// length of what it reads.
/// </summary>
internal readonly record struct VersionVector(
    byte ProtocolMin, byte ProtocolMax, byte ProtocolCurrent, byte DelegateMin, byte DelegateMax, byte DelegateCurrent)
{
    /// <summary>The versions that memberlist 0.2.2 in serf 0.9.4 announces.</summary>
    public static VersionVector Ours { get; } = new(1, 5, 2, 2, 5, 5);

    /// <summary>From this version on, a node can be pinged over TCP if UDP does not get through.</summary>
    public const byte FirstWithStreamPing = 3;

    /// <summary>From this version on, a node that performs an indirect ping sends a nack if the target does not answer.</summary>
    public const byte FirstWithNack = 4;

    /// <summary>From this version on, a node verifies checksums and relays answers to queries.</summary>
    public const byte FirstWithChecksum = 5;

    public bool IsValid => ProtocolMin != 0 && ProtocolMax != 0 && ProtocolMin <= ProtocolMax;

    /// <summary>If there are fewer than six bytes, all versions are zero, so the result fails every version check.</summary>
    public static VersionVector FromBytes(byte[]? bytes) =>
        bytes is [var min, var max, var current, var delegateMin, var delegateMax, var delegateCurrent, ..]
            ? new VersionVector(min, max, current, delegateMin, delegateMax, delegateCurrent)
            : default;

    public byte[] ToBytes() => [ProtocolMin, ProtocolMax, ProtocolCurrent, DelegateMin, DelegateMax, DelegateCurrent];
}
