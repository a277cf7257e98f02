using Keva.Serf.Wire;

namespace Keva.Serf.Swim;

/// <summary>The layer above memberlist.</summary>
internal interface IMemberlistListener
{
    void OnJoined(NodeRecord node);

    /// <summary>The node is dead or has left. The layer above decides which of the two is true.</summary>
    void OnLeft(NodeRecord node);

    void OnUpdated(NodeRecord node);

    /// <summary>The node belongs to another cluster. Forget it.</summary>
    void OnExpelled(NodeRecord node);

    /// <summary>An alive message says that a node with the same name as <paramref name="known"/> is at a different address.</summary>
    void OnConflict(NodeRecord known, Alive claim);

    void OnUserMessage(byte[] content);

    /// <summary>
    /// Returns messages of the layer above that fit into the budget. Each message uses up its own length plus <paramref name="overhead"/>
    /// bytes of the budget.
    /// </summary>
    List<byte[]> TakeBroadcasts(int overhead, int budget, int max);

    bool HasBroadcasts { get; }

    /// <summary>Returns the listener's part of a full state exchange (push/pull).</summary>
    byte[] LocalState();

    void MergeRemoteState(byte[] state, bool join, bool ignoreOldEvents);

    /// <summary>Returns the payload that this node adds to each acknowledgement of a ping.</summary>
    byte[]? AckPayload();

    void OnPinged(NodeRecord node, TimeSpan roundTrip, byte[]? payload);
}
