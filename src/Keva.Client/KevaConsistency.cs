namespace Keva.Client;

/// <summary>How recent the result of a read must be.</summary>
public enum KevaConsistency
{
    /// <summary>The result contains every write that any node acknowledged before the read began.</summary>
    Linearizable,

    /// <summary>
    /// The same as <see cref="Linearizable"/>, as long as the clocks of the nodes run at about the same speed. The leader answers without
    /// asking the other nodes whether it is still the leader.
    /// </summary>
    Lease,

    /// <summary>
    /// The node answers from its own copy of the data, which may be out of date. Such a read also works without a leader.
    /// </summary>
    Stale,
}
