namespace Keva.Node.Memory;

/// <summary>One number of bytes for each quota. One actor writes a group's numbers, and any thread may read them.</summary>
/// <param name="total">The node's counters, which add up the counters of its groups; null if these are the node's counters.</param>
internal sealed class QuotaCounters(int count, QuotaCounters? total = null)
{
    private readonly long[] bytes = new long[count];

    public long this[int quota]
    {
        get => Volatile.Read(ref bytes[quota]);
        set
        {
            if (total is not null && value != bytes[quota])
            {
                Interlocked.Add(ref total.bytes[quota], value - bytes[quota]);
            }

            Volatile.Write(ref bytes[quota], value);
        }
    }

    public void Clear()
    {
        for (var quota = 0; quota < bytes.Length; quota++)
        {
            this[quota] = 0;
        }
    }
}
