namespace Keva.Node.Transport.Associations;

/// <summary>
/// Counts the payloads at one end of a lane, and keeps each sent payload until the other end acknowledges it. So the lane can move to
/// another connection without losing or repeating a payload. One reader, one writer and one timer may use this class at the same time.
/// </summary>
internal sealed class LaneLedger
{
    // A receiver acknowledges at once after this many bytes, so that a busy sender keeps little besides what is in the sockets' buffers.
    private const int BytesPerAcknowledgement = 256 * 1024;

    // The approximate memory that a payload needs besides its content.
    private const int BytesPerPayload = 64;

    private readonly Lock gate = new();
    private readonly Queue<OutgoingFrame> unacknowledged = new();
    private long acknowledged;
    private long keptBytes;
    private int stalledTicks;
    private long received;
    private long bytesSinceAcknowledgement;
    private long duplicatesAhead;

    /// <summary>The number of payloads that have arrived, over all connections of the lane.</summary>
    public long Received => Volatile.Read(ref received);

    public long KeptBytes => Volatile.Read(ref keptBytes);

    public void OnSending(OutgoingFrame payload)
    {
        lock (gate)
        {
            unacknowledged.Enqueue(payload);
            keptBytes += BytesPerPayload + payload.Body.Length;
        }
    }

    /// <summary>
    /// Returns false if no correct peer sends this count. A repeated count is progress, too: a part of a payload has reached the peer.
    /// </summary>
    public bool OnAcknowledged(long count)
    {
        lock (gate)
        {
            if (count < acknowledged || count > acknowledged + unacknowledged.Count)
            {
                return false;
            }

            for (; acknowledged < count; acknowledged++)
            {
                keptBytes -= BytesPerPayload + unacknowledged.Dequeue().Body.Length;
            }

            stalledTicks = 0;
            return true;
        }
    }

    /// <summary>Returns the payloads that a new connection must repeat, and how many payloads came before them.</summary>
    public (long Before, OutgoingFrame[] Payloads) Unacknowledged()
    {
        lock (gate)
        {
            return (acknowledged, unacknowledged.ToArray());
        }
    }

    /// <summary>The peer repeats all but its first <paramref name="before"/> payloads. Returns false if that would leave a gap.</summary>
    public bool OnResumed(long before)
    {
        duplicatesAhead = received - before;
        return before >= 0 && duplicatesAhead >= 0;
    }

    /// <summary>Returns false if the payload has already arrived on an earlier connection.</summary>
    public bool OnArrived(int length, out bool isAcknowledgementDue)
    {
        isAcknowledgementDue = false;
        if (duplicatesAhead > 0)
        {
            duplicatesAhead--;
            return false;
        }

        Volatile.Write(ref received, received + 1);
        bytesSinceAcknowledgement += BytesPerPayload + length;
        if (bytesSinceAcknowledgement >= BytesPerAcknowledgement)
        {
            bytesSinceAcknowledgement = 0;
            isAcknowledgementDue = true;
        }

        return true;
    }

    /// <summary>Returns for how many ticks payloads have waited without any acknowledgement.</summary>
    public int Tick()
    {
        lock (gate)
        {
            return stalledTicks = unacknowledged.Count == 0 ? 0 : stalledTicks + 1;
        }
    }
}
