using System.Runtime.InteropServices;

namespace Keva.Node.Platform.Remoting.Associations;

/// <param name="Number">The attachment's position among those of its lane, from 1.</param>
internal readonly record struct AttachmentId(ulong Lane, long Number);

/// <summary>
/// Holds each attachment that has arrived until Akka delivers its <see cref="AttachedMessage"/>. Any thread may use this class.
/// </summary>
/// <param name="maxLaneBytes">A lane with this many waiting bytes can add no attachment.</param>
internal sealed class Attachments(long maxLaneBytes = 128 << 20)
{
    /// <summary>A shorter tail stays in its message, and can share a bundle with other messages.</summary>
    public const int MinBytes = 16 * 1024;

    private readonly Lock gate = new();
    private readonly Dictionary<ulong, Lane> lanes = [];

    /// <summary>Returns false if too many bytes of the lane are waiting.</summary>
    public bool TryAdd(ulong laneId, ReadOnlyMemory<byte> attachment)
    {
        lock (gate)
        {
            var lane = CollectionsMarshal.GetValueRefOrAddDefault(lanes, laneId, out _) ??= new Lane();
            if (lane.Bytes >= maxLaneBytes)
            {
                return false;
            }

            lane.Waiting.Enqueue(attachment);
            lane.Bytes += ChargeOf(attachment);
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

            for (; lane.Taken < id.Number; lane.Taken++)
            {
                attachment = lane.Waiting.Dequeue();
                lane.Bytes -= ChargeOf(attachment);
            }

            return true;
        }
    }

    public void OnLaneEnded(ulong laneId)
    {
        lock (gate)
        {
            lanes.Remove(laneId);
        }
    }

    private static int ChargeOf(ReadOnlyMemory<byte> attachment) => Math.Max(MinBytes, attachment.Length);

    private sealed class Lane
    {
        public Queue<ReadOnlyMemory<byte>> Waiting { get; } = new();

        public long Taken { get; set; }

        public long Bytes { get; set; }
    }
}
