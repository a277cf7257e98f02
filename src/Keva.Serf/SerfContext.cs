using Keva.Serf.Swim;

namespace Keva.Serf;

/// <summary>The objects that all parts of a node's Serf layer share.</summary>
internal sealed class SerfContext(
    SerfOptions options, Random random, TimerQueue timers, Outbox outbox, KeyringHolder keys, SerfBroadcasts broadcasts)
{
    public SerfOptions Options { get; } = options;

    public Random Random { get; } = random;

    public TimerQueue Timers { get; } = timers;

    public Outbox Outbox { get; } = outbox;

    public KeyringHolder Keys { get; } = keys;

    public SerfBroadcasts Broadcasts { get; } = broadcasts;

    /// <summary>
    /// Memberlist, the failure detection and gossip layer below Serf. Its constructor needs the Serf layer as a listener, so this property
    /// is set after the Serf layer has been created.
    /// </summary>
    public Memberlist Memberlist { get; set; } = null!;
}
