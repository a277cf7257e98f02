using System.Net;
using Keva.Serf.Wire;

namespace Keva.Serf.Swim;

/// <summary>What memberlist knows about a node.</summary>
internal sealed class NodeRecord(string name, byte[] address, ushort port)
{
    public string Name { get; } = name;

    public byte[] Address { get; private set; } = address;

    public ushort Port { get; private set; } = port;

    public byte[]? Meta { get; private set; }

    public byte[]? VersionBytes { get; private set; }

    public VersionVector Version { get; private set; }

    public uint Incarnation { get; set; }

    public NodeState State { get; private set; } = NodeState.Dead;

    public TimeSpan StateChange { get; private set; }

    /// <summary>Set while the node is a suspect. Other nodes can confirm the suspicion, and the node itself can refute it.</summary>
    public Suspicion? Suspicion { get; set; }

    public IPEndPoint EndPoint => AddressBytes.ToEndPoint(Address, Port);

    public bool IsGone => State is NodeState.Dead or NodeState.Left;

    public void SetState(NodeState state, TimeSpan now)
    {
        if (State != state)
        {
            State = state;
            StateChange = now;
        }
    }

    public bool HasAddress(byte[] address, ushort port) => Port == port && Address.AsSpan().SequenceEqual(address);

    public void Describe(byte[] address, ushort port, byte[]? meta, byte[]? version)
    {
        Address = address;
        Port = port;
        Meta = meta;
        VersionBytes = version;
        Version = VersionVector.FromBytes(version);
    }

    public Alive ToAlive() => new(Incarnation, Name, Address, Port, Meta, VersionBytes);

    public PushPullNode ToPushPull() => new(Name, Address, Port, Meta, Incarnation, State, VersionBytes);

    public void DropSuspicion()
    {
        Suspicion?.Cancel();
        Suspicion = null;
    }
}
