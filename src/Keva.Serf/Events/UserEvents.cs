using Keva.Serf.Wire;

namespace Keva.Serf.Events;

/// <summary>
/// User events, which any node can send to all others. Every node that is up receives each event once. A node that
/// joins later receives the events that the cluster still remembers. Events arrive in no fixed order.
/// </summary>
internal sealed class UserEvents(SerfContext context)
{
    /// <summary>
    /// The size limit of an event. The combined size of the name and the payload must not exceed it, and neither must the size of the whole
    /// encoded message.
    /// </summary>
    public const int MaxBytes = 512;

    /// <summary>An event is ignored if its Lamport time lags behind this node's event clock by more than this number.</summary>
    private const int Slots = 512;

    /// <summary>
    /// The maximum number of events with the same Lamport time. Events get the same time only if their senders have not yet received each
    /// other's events. No real cluster sends this many events concurrently.
    /// </summary>
    private const int MaxPerTime = 256;

    private readonly EventsAtTime?[] recent = new EventsAtTime?[Slots];
    private ulong earliest;

    public LamportClock Clock { get; } = new();

    /// <exception cref="ArgumentException">The event is too long.</exception>
    public void Send(string name, byte[] payload, bool coalesce)
    {
        var message = new UserEventMessage(Clock.Time, name, payload.Length == 0 ? null : payload, coalesce);
        var encoded = SerfEncoder.Encode(message);
        if (System.Text.Encoding.UTF8.GetByteCount(name) + payload.Length > MaxBytes || encoded.Length > MaxBytes)
        {
            throw new ArgumentException($"an event may take at most {MaxBytes} bytes", nameof(payload));
        }

        Clock.Increment();
        Accept(message);
        context.Broadcasts.Events.Add(encoded);
    }

    /// <summary>
    /// Delivers the event if it is new. Returns true for a new event, which the caller should then gossip to other nodes.
    /// </summary>
    public bool Accept(UserEventMessage message)
    {
        Clock.Witness(message.LamportTime);
        if (message.LamportTime < earliest || (Clock.Time > Slots && message.LamportTime < Clock.Time - Slots))
        {
            return false;
        }

        ref var slot = ref recent[message.LamportTime % Slots];
        if (slot?.LamportTime != message.LamportTime)
        {
            slot = new EventsAtTime(message.LamportTime, new List<NamedPayload>());
        }

        var payload = message.Payload ?? [];
        var known = (List<NamedPayload>)slot.Events;
        if (known.Count >= MaxPerTime || known.Exists(other => IsSame(other, message.Name, payload)))
        {
            return false;
        }

        known.Add(new NamedPayload(message.Name, message.Payload));
        context.Outbox.Add(new UserEventReceived(message.LamportTime, message.Name, payload, message.Coalesce));
        return true;
    }

    /// <summary>
    /// Returns the events that this node remembers, to be sent to another node that may have missed some. Lamport times without events are
    /// left out.
    /// </summary>
    public IReadOnlyList<EventsAtTime> Recent() => [.. recent.OfType<EventsAtTime>().OrderBy(slot => slot.LamportTime)];

    /// <summary>
    /// Delivers the events that another node remembers and this node has missed. If <paramref name="ignoreOld"/> is true, all events that
    /// are older than the other node's event clock are ignored, now and in the future.
    /// </summary>
    public void Merge(SerfState remote, bool ignoreOld)
    {
        Clock.WitnessClock(remote.EventLamportTime);
        if (ignoreOld && remote.EventLamportTime < LamportClock.MaxTime)
        {
            earliest = Math.Max(earliest, remote.EventLamportTime);
        }

        foreach (var slot in remote.Events ?? [])
        {
            if (slot is null || slot.LamportTime >= LamportClock.MaxTime)
            {
                continue;
            }

            foreach (var userEvent in slot.Events)
            {
                Accept(new UserEventMessage(slot.LamportTime, userEvent.Name, userEvent.Payload, Coalesce: false));
            }
        }
    }

    private static bool IsSame(NamedPayload known, string name, byte[] payload) =>
        string.Equals(known.Name, name, StringComparison.Ordinal) && (known.Payload ?? []).AsSpan().SequenceEqual(payload);
}
