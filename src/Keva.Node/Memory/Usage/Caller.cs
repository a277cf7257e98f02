using Keva.Node.Base.Text;

namespace Keva.Node.Memory.Usage;

/// <summary>What all callers of a node share, each within a <see cref="SharedLimit"/>.</summary>
internal enum Resource
{
    Connections,
    Watches,
    RequestBytes,
    EtcdCalls,
}

/// <summary>The requests of a caller since the node has started.</summary>
/// <param name="Bytes">Of the requests' bodies, and of the answers.</param>
internal readonly record struct RequestTotals(long Requests, long Refusals, long Bytes)
{
    public RequestTotals Plus(RequestTotals other) => new(Requests + other.Requests, Refusals + other.Refusals, Bytes + other.Bytes);
}

/// <summary>A token, or an address from which requests without a token come. Any thread may use this class.</summary>
/// <param name="token">The name of the token; null for an address.</param>
internal sealed class Caller(string? token, string? address)
{
    private static readonly int Resources = Enum.GetValues<Resource>().Length;

    private readonly long[] held = new long[Resources];
    private long requests;
    private long refusals;
    private long bytes;

    public string? Token => token;

    public string? Address => address;

    /// <summary>The value of the label <c>token</c> in metrics.</summary>
    public string Label { get; init; } = "";

    public RequestTotals Totals => new(Volatile.Read(ref requests), Volatile.Read(ref refusals), Volatile.Read(ref bytes));

    public bool HoldsNothing => Array.TrueForAll(held, static amount => amount == 0);

    public static string Describe(string token) => $"the token '{PrintableText.Sanitize(token)}'";

    public long Held(Resource resource) => Volatile.Read(ref held[(int)resource]);

    public void Hold(Resource resource, long amount) => Interlocked.Add(ref held[(int)resource], amount);

    public void CountRequest(bool isRefused, int calls = 1)
    {
        Interlocked.Add(ref requests, calls);
        if (isRefused)
        {
            Interlocked.Increment(ref refusals);
        }
    }

    public void CountBytes(long more) => Interlocked.Add(ref bytes, more);

    public override string ToString() => token is null ? $"the address {address}" : Describe(token);
}
