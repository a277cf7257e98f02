using System.Net;

namespace Keva.Node.Security.Admission;

/// <summary>Remembers the addresses that a node has refused lately, so that an operator can see who is locked out. Thread-safe.</summary>
internal sealed class RefusedAddresses(TimeProvider clock)
{
    public const int MaxCount = 100;

    public static readonly TimeSpan Retention = TimeSpan.FromMinutes(5);

    private readonly Lock gate = new();
    private readonly Dictionary<IPAddress, long> refusedAt = [];

    /// <summary>The latest address comes first.</summary>
    public IReadOnlyList<IPAddress> Recent
    {
        get
        {
            lock (gate)
            {
                return [.. refusedAt
                    .Where(entry => clock.GetElapsedTime(entry.Value) < Retention)
                    .OrderByDescending(entry => entry.Value)
                    .Select(entry => entry.Key)];
            }
        }
    }

    public void Add(IPAddress address)
    {
        lock (gate)
        {
            refusedAt[address] = clock.GetTimestamp();
            if (refusedAt.Count > MaxCount)
            {
                refusedAt.Remove(refusedAt.MinBy(entry => entry.Value).Key);
            }
        }
    }
}
