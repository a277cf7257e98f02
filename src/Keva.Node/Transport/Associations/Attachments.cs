using System.Runtime.InteropServices;

namespace Keva.Node.Transport.Associations;

/// <param name="Number">The attachment's position among those of its lane, from 1.</param>
internal readonly record struct AttachmentId(ulong Lane, long Number);

/// <summary>
/// Holds each attachment that has arrived until Akka delivers its <see cref="AttachedMessage"/>. Any thread may use this class.
/// </summary>
internal sealed class Attachments
{
    public const long DefaultMaxBytes = 128 << 20;

    /// <summary>A shorter tail stays in its message, and can share a bundle with other messages.</summary>
    public const int MinBytes = 16 * 1024;

    /// <summary>If no attachment of a lane is taken for this many ticks, Akka has lost the messages of those that wait.</summary>
    public const int MaxStalledTicks = 120;

    private readonly Lock gate = new();
    private readonly Dictionary<ulong, Lane> lanes = [];
    private long bytes;

    /// <summary>If this many bytes of all lanes are waiting, no attachment can be added. Set it before the first lane opens.</summary>
    public long MaxBytes { get; set; } = DefaultMaxBytes;

    /// <summary>Returns false if too many bytes are waiting.</summary>
    public bool TryAdd(ulong laneId, ReadOnlyMemory<byte> attachment)
    {
        lock (gate)
        {
            var lane = CollectionsMarshal.GetValueRefOrAddDefault(lanes, laneId, out _) ??= new Lane();
            if (bytes >= MaxBytes)
            {
                return false;
            }

            lane.Waiting.Enqueue(attachment);
            bytes += ChargeOf(attachment);
            return true;
        }
    }

    /// <summary>Also drops the lane's earlier attachments: messages arrive in order, so Akka has lost their messages.</summary>
    public bool TryTake(AttachmentId id, out ReadOnlyMemory<byte> attachment)
    {
        attachment = default;
        lock (gate)
        {
            if (!lanes.TryGetValue(id.Lane, out var lane) || id.Number <= lane.Taken || id.Number > lane.Taken + lane.Waiting.Count)
            {
                return false;
            }

            attachment = TakeThrough(lane, id.Number);
            return true;
        }
    }

    /// <summary>The lane's attachments stay, because its last messages may still be in Akka's mailboxes.</summary>
    public void OnLaneEnded(ulong laneId)
    {
        lock (gate)
        {
            if (lanes.TryGetValue(laneId, out var lane))
            {
                lane.HasEnded = true;
            }
        }
    }

    public void Tick()
    {
        lock (gate)
        {
            foreach (var (id, lane) in lanes)
            {
                if (lane.Waiting.Count > 0 && ++lane.StalledTicks >= MaxStalledTicks)
                {
                    TakeThrough(lane, lane.Taken + lane.Waiting.Count);
                }

                if (lane is { HasEnded: true, Waiting.Count: 0 })
                {
                    lanes.Remove(id);
                }
            }
        }
    }

    private ReadOnlyMemory<byte> TakeThrough(Lane lane, long number)
    {
        var last = ReadOnlyMemory<byte>.Empty;
        for (; lane.Taken < number; lane.Taken++)
        {
            last = lane.Waiting.Dequeue();
            bytes -= ChargeOf(last);
        }

        lane.StalledTicks = 0;
        return last;
    }

    private static int ChargeOf(ReadOnlyMemory<byte> attachment) => Math.Max(MinBytes, attachment.Length);

    private sealed class Lane
    {
        public Queue<ReadOnlyMemory<byte>> Waiting { get; } = new();

        public long Taken { get; set; }

        public int StalledTicks { get; set; }

        public bool HasEnded { get; set; }
    }
}
