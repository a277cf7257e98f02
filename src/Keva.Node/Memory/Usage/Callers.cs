using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;

namespace Keva.Node.Memory.Usage;

/// <summary>The callers of a node, and the limits that they share. Any thread may use this class.</summary>
internal sealed class Callers
{
    /// <summary>Only this many tokens get a label of their own in metrics.</summary>
    public const int MaxLabels = 100;

    public const string NoTokenLabel = "(no token)";
    public const string OtherTokensLabel = "(other tokens)";

    private const int MinCountForSweep = 1000;

    private readonly ConcurrentDictionary<object, Caller> known = new();
    private readonly Lock gate = new();

    // The totals of the callers that were forgotten, so that no counter in the metrics falls.
    private readonly Dictionary<string, RequestTotals> forgotten = new(StringComparer.Ordinal);
    private ImmutableArray<SharedLimit> limits = [];
    private int labels;
    private int countForSweep = MinCountForSweep;

    /// <summary>In no particular order.</summary>
    public IEnumerable<Caller> All => known.Select(static one => one.Value);

    public IReadOnlyList<SharedLimit> Limits => limits;

    public bool Knows(string token) => known.ContainsKey(token);

    public Caller ForToken(string name) => known.GetValueOrDefault(name) ?? Add(name);

    public Caller ForAddress(IPAddress address)
    {
        if (address.IsIPv4MappedToIPv6)
        {
            address = address.MapToIPv4();
        }

        return known.GetValueOrDefault(address) ?? Add(address);
    }

    public SharedLimit Share(Resource resource, long limit, long reserve)
    {
        var shared = new SharedLimit(this, resource, limit, reserve);
        ImmutableInterlocked.Update(ref limits, all => all.Add(shared));
        return shared;
    }

    public IReadOnlyDictionary<string, RequestTotals> TotalsByLabel()
    {
        lock (gate)
        {
            var totals = new Dictionary<string, RequestTotals>(forgotten, StringComparer.Ordinal);
            foreach (var caller in All)
            {
                totals[caller.Label] = totals.GetValueOrDefault(caller.Label).Plus(caller.Totals);
            }

            return totals;
        }
    }

    private Caller Add(object id)
    {
        lock (gate)
        {
            if (known.TryGetValue(id, out var caller))
            {
                return caller;
            }

            if (known.Count >= countForSweep)
            {
                ForgetIdle();
            }

            if (id is string token)
            {
                var label = labels < MaxLabels ? token : OtherTokensLabel;
                labels++;
                caller = new Caller(token, address: null) { Label = label };
            }
            else
            {
                caller = new Caller(token: null, id.ToString()) { Label = NoTokenLabel };
            }

            known[id] = caller;
            return caller;
        }
    }

    // A caller stays only if it has its own label or holds something, such as a connection. So the number of callers is bounded.
    private void ForgetIdle()
    {
        foreach (var (id, caller) in known.Where(one => one.Value is { HoldsNothing: true, Label: NoTokenLabel or OtherTokensLabel }))
        {
            known.TryRemove(id, out _);
            forgotten[caller.Label] = forgotten.GetValueOrDefault(caller.Label).Plus(caller.Totals);
        }

        countForSweep = Math.Max(MinCountForSweep, 2 * known.Count);
    }
}
