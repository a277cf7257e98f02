using System.Numerics;

namespace Keva.Node.Group.Requests;

/// <summary>What the pacer knows of a write.</summary>
/// <param name="cost">The write's bytes, plus a fixed amount for each write; 0 if the write never waits.</param>
internal abstract class PacedWrite(long cost, TimeSpan arrived)
{
    public long Cost => cost;

    public TimeSpan Arrived => arrived;

    /// <summary>Null unless the write waits in the pacer.</summary>
    public LinkedListNode<PacedWrite>? Place { get; set; }

    public TimeSpan AdmittedAt { get; set; }

    /// <summary>The cost of the other writes that were in flight when this one was admitted.</summary>
    public long BytesAhead { get; set; }
}

/// <summary>
/// Makes a flood of writes wait before it enters the log. A waiting write can still be refused, and a renewal can overtake it. The pacer
/// lets in as many bytes as the group has finished in the last interval. So the way through the log takes about one interval.
/// </summary>
/// <remarks>Writes of different sizes get equal shares of the bytes, so a flood hardly delays another application's writes.</remarks>
/// <param name="maxWait">No write waits longer than this.</param>
internal sealed class WritePacer(TimeSpan maxWait)
{
    /// <summary>This many bytes may always be in flight.</summary>
    public const long MinWindow = 256 * 1024;

    // If even a quiet group is slow to answer, more bytes must be in flight to keep it busy. These limits apply to that extra window.
    private const long MinBytesPerSecond = 2 << 20;
    private const long MaxMinWindow = 2 << 20;

    // With fewer bytes in flight, a write's latency says how fast the group answers at best.
    private const long MaxQuietBytes = 64 * 1024;

    // A slow disk or a long link is busy only if the interval has several times the latency of a lone write.
    private const int LatenciesPerInterval = 3;

    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(150);

    private static readonly TimeSpan HalfLifeOfCounts = TimeSpan.FromSeconds(1);

    // Sizes with the same number of binary digits share a queue.
    private readonly SortedDictionary<int, SizeQueue> queues = [];
    private long waitingBytes;
    private long lastTurn;
    private long inFlight;
    private long finishedBefore;
    private long finished;
    private TimeSpan intervalBegan;
    private TimeSpan loneLatency;
    private TimeSpan quietLatency;
    private bool hasQueuedInLog;

    // The waiting writes that were lately served, and those that lost their clients. Both counts fade.
    private double served;
    private double abandoned;

    /// <summary>The number of waiting writes.</summary>
    public int Count { get; private set; }

    /// <summary>Whether <see cref="Take"/> has a write to return.</summary>
    public bool HasDue => Count > 0 && inFlight < Window;

    /// <summary>About how long a flooded log takes for a write. A write should be allowed to wait that long.</summary>
    public TimeSpan Interval
    {
        get
        {
            // A lone write also waits behind the writes of other nodes. Without a limit, a flood would make the interval ever longer.
            var forLone = Math.Min(LatenciesPerInterval * loneLatency.Ticks, maxWait.Ticks / 4);
            var forQuiet = Math.Min(2 * quietLatency.Ticks, maxWait.Ticks);
            return new TimeSpan(Math.Max(MinInterval.Ticks, Math.Max(forLone, forQuiet)));
        }
    }

    private long Window
    {
        get
        {
            var least = Math.Clamp((long)(MinBytesPerSecond * quietLatency.TotalSeconds), MinWindow, MaxMinWindow);
            return Math.Max(least, Math.Max(finishedBefore, finished));
        }
    }

    /// <summary>Returns whether the write may be proposed at once. Otherwise it waits.</summary>
    public bool Add(PacedWrite write, TimeSpan now)
    {
        Advance(now);
        if (write.Cost == 0 || (Count == 0 && inFlight < Window))
        {
            Admit(write, now);
            return true;
        }

        var digits = DigitsOf(write);
        if (!queues.TryGetValue(digits, out var queue))
        {
            queue = new SizeQueue { Turn = lastTurn };
            queues[digits] = queue;
        }

        write.Place = queue.Writes.AddLast(write);
        waitingBytes += write.Cost;
        Count++;
        return false;
    }

    /// <summary>Returns the next write, which is in flight from now on. Call this only if <see cref="HasDue"/>.</summary>
    public PacedWrite Take(TimeSpan now)
    {
        var queue = queues.Values.MinBy(static one => one.Turn)!;
        var write = (ServesNewestFirst(queue, now) ? queue.Writes.Last : queue.Writes.First)!.Value;
        served++;
        lastTurn = queue.Turn;
        queue.Turn += write.Cost;
        EndWait(write);
        Admit(write, now);
        return write;
    }

    /// <summary>The client of a waiting write has disconnected.</summary>
    public void OnAbandoned() => abandoned++;

    /// <summary>Call this before <see cref="Remove"/> if the write has gone through the log.</summary>
    public void OnApplied(PacedWrite write, TimeSpan now)
    {
        finished += write.Cost;
        var latency = now - write.AdmittedAt;
        if (write.BytesAhead == 0 || latency < loneLatency)
        {
            loneLatency = latency;
        }

        var wasQuiet = write.BytesAhead < MaxQuietBytes && inFlight <= MaxQuietBytes && Count == 0;
        if (wasQuiet || latency < quietLatency)
        {
            quietLatency = latency;
        }

        hasQueuedInLog |= latency > LatenciesPerInterval * quietLatency;
    }

    /// <summary>A write has ended, while it waited or in flight.</summary>
    public void Remove(PacedWrite write)
    {
        if (write.Place is null)
        {
            inFlight -= write.Cost;
        }
        else
        {
            EndWait(write);
        }
    }

    public void Advance(TimeSpan now)
    {
        var intervals = (now - intervalBegan) / Interval;
        if (intervals >= 1)
        {
            // The window at most halves in each interval, so that one slow sync hardly slows the following writes.
            finishedBefore = (long)Math.Max(finished / intervals, finishedBefore / Math.Pow(2, intervals));
            finished = 0;

            // The quiet write may have waited behind another node's flood. If a larger window only makes writes slower, it must shrink.
            quietLatency /= hasQueuedInLog ? 2 : 1;
            hasQueuedInLog = false;
            var fading = Math.Pow(2, (now - intervalBegan) / HalfLifeOfCounts);
            served /= fading;
            abandoned /= fading;
            intervalBegan = now;
        }
    }

    private static int DigitsOf(PacedWrite write) => BitOperations.Log2((ulong)write.Cost);

    /// <summary>
    /// If not all waiting writes can be served, the oldest ones are the first to lose their clients. Otherwise the writes keep their order,
    /// so that none starves.
    /// </summary>
    private bool ServesNewestFirst(SizeQueue queue, TimeSpan now)
    {
        // After an idle time, the window needs an interval to grow.
        var isOld = now - queue.Writes.First!.Value.Arrived >= 2 * Interval;
        return 2 * abandoned > served + 1 || (isOld && waitingBytes > Window * (maxWait / Interval));
    }

    private void Admit(PacedWrite write, TimeSpan now)
    {
        write.AdmittedAt = now;
        write.BytesAhead = inFlight;
        inFlight += write.Cost;
    }

    private void EndWait(PacedWrite write)
    {
        var writes = write.Place!.List!;
        writes.Remove(write.Place);
        write.Place = null;
        waitingBytes -= write.Cost;
        Count--;
        if (writes.Count == 0)
        {
            queues.Remove(DigitsOf(write));
        }
    }

    private sealed class SizeQueue
    {
        public LinkedList<PacedWrite> Writes { get; } = [];

        /// <summary>Rises with the bytes that the queue gets. The queue with the lowest number is next.</summary>
        public long Turn { get; set; }
    }
}
