using Keva.Raft;

namespace Keva.Node.Http.Server;

/// <summary>Limits the bytes that all requests together hold in memory. Thread-safe.</summary>
internal sealed class ByteQuota(long limit)
{
    private long taken;

    /// <summary>The number of bytes that are reserved now.</summary>
    public long Taken => Volatile.Read(ref taken);

    /// <summary>Reserves <paramref name="bytes"/>. If this would exceed the limit, reserves nothing and returns false.</summary>
    public bool TryTake(long bytes)
    {
        Invariant.Check(bytes >= 0, "a request takes no negative amount");
        var before = Volatile.Read(ref taken);
        while (bytes <= limit - before)
        {
            var seen = Interlocked.CompareExchange(ref taken, before + bytes, before);
            if (seen == before)
            {
                return true;
            }

            before = seen;
        }

        return false;
    }

    /// <summary>Releases bytes that <see cref="TryTake"/> reserved.</summary>
    public void GiveBack(long bytes)
    {
        var left = Interlocked.Add(ref taken, -bytes);
        Invariant.Check(left >= 0, "no more is given back than was taken");
    }
}
