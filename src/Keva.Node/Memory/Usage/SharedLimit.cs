using Keva.Raft;

namespace Keva.Node.Memory.Usage;

/// <summary>
/// A limit for all callers together, with a reserve on top of it. The reserve is closed to the caller that holds most. So a single
/// application can reach the limit, and the others are still served. Any thread may use this class.
/// </summary>
internal sealed class SharedLimit(Callers callers, Resource resource, long limit, long reserve)
{
    private long taken;

    public Resource Resource => resource;

    public long Limit { get; set; } = limit;

    public long Taken => Volatile.Read(ref taken);

    /// <summary>Null if nobody holds anything.</summary>
    public Caller? Largest => callers.All.Where(caller => caller.Held(resource) > 0).MaxBy(caller => caller.Held(resource));

    /// <summary>Returns false, and takes nothing, if the caller may not have this much more.</summary>
    public bool TryTake(Caller caller, long amount)
    {
        Invariant.Check(amount >= 0, "a caller takes no negative amount");
        var before = Taken;
        while (Fits(caller, before, amount))
        {
            var seen = Interlocked.CompareExchange(ref taken, before + amount, before);
            if (seen == before)
            {
                caller.Hold(resource, amount);
                return true;
            }

            before = seen;
        }

        return false;
    }

    /// <summary>Takes the amount whatever the limit says.</summary>
    public void Take(Caller caller, long amount)
    {
        Interlocked.Add(ref taken, amount);
        caller.Hold(resource, amount);
    }

    public void GiveBack(Caller caller, long amount)
    {
        caller.Hold(resource, -amount);
        var stillTaken = Interlocked.Add(ref taken, -amount);
        Invariant.Check(stillTaken >= 0, "no more is given back than was taken");
    }

    /// <summary>Whether no other caller would hold more, if this one got the amount.</summary>
    public bool WouldHoldMost(Caller caller, long amount)
    {
        var own = caller.Held(resource) + amount;
        return 2 * own >= Taken + amount || callers.All.All(other => other.Held(resource) <= own);
    }

    private bool Fits(Caller caller, long before, long amount)
    {
        if (amount <= Limit - before)
        {
            return true;
        }

        var fitsIntoReserve = amount <= Limit + reserve - before;
        return fitsIntoReserve && !WouldHoldMost(caller, amount);
    }
}
