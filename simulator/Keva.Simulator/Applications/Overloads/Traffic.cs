using System.Globalization;
using System.Text;
using Keva.Client;
using Keva.Simulator.Applications.Features;
using Keva.Simulator.World;
using Keva.Store;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Applications.Overloads;

/// <summary>What each instance offers.</summary>
internal sealed record Offer(double CallsPerSecond)
{
    /// <summary>How many calls begin together.</summary>
    public int Burst { get; init; } = 1;

    /// <summary>The value that each call sets; null if the calls increment counters.</summary>
    public byte[]? Value { get; init; }

    /// <summary>The share of the calls that have a token, which cancels after <see cref="Patience"/>.</summary>
    public double ImpatientShare { get; init; }

    public TimeSpan Patience { get; init; }

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{CallsPerSecond:0} {(Value is null ? "increments" : $"sets of {Value.Length} bytes")} a second, {Burst} at a time; "
        + $"{100 * ImpatientShare:0} % are cancelled after {Patience}");
}

internal enum WriteEnd
{
    None,
    Succeeded,
    Refused,
    Unknown,
    Cancelled,
}

/// <summary>One call of the <see cref="Traffic"/>. Each call has a key of its own.</summary>
internal sealed class OfferedWrite(string key, TimeSpan began)
{
    public string Key => key;

    public WriteEnd Outcome { get; set; }

    public KevaException? Error { get; set; }

    public TimeSpan? EndedAt { get; set; }

    public TimeSpan? CommittedAt { get; set; }

    public override string ToString() => $"{key}, from {began} to {EndedAt}: {Outcome} {Error?.Code} {Error?.Message}".TrimEnd();
}

/// <summary>
/// Writes that arrive at a given rate, however slow the answers are, like the requests of a web site's visitors. This class compares the
/// outcome of each write with the log.
/// </summary>
internal sealed class Traffic
{
    public const string Prefix = "writes/";

    private const string NeverAfterRefusal = "a refused write never happens";
    private const string Kept = "an acknowledged write is there";

    private readonly ApplicationWorld world;
    private readonly SeededRandom random;
    private readonly List<OfferedWrite> writes = [];
    private int open;

    public Traffic(ApplicationWorld world)
    {
        this.world = world;
        random = world.Random.Fork();
        world.Cluster.Rules.Store.OnChanged = OnCommitted;
    }

    /// <summary>In the order of their beginning.</summary>
    public IReadOnlyList<OfferedWrite> Writes => writes;

    /// <summary>Null after the end.</summary>
    public Offer? Offer
    {
        get;
        set
        {
            field = value;
            world.Cluster.Log($"each instance offers {value?.ToString() ?? "nothing"}");
        }
    }

    public void Start(IEnumerable<Instance> instances, TimeSpan timeout)
    {
        world.Cluster.Log($"the calls time out after {timeout}");
        foreach (var instance in instances)
        {
            SendNextBurst(instance, instance.Client.WithTimeout(timeout));
        }
    }

    /// <summary>Begins no further call, and waits until all calls have ended.</summary>
    public void Stop()
    {
        Offer = null;
        world.Terminal.Await("all calls end", () => open == 0);
    }

    private void SendNextBurst(Instance instance, KevaClient client)
    {
        if (Offer is not { } offer)
        {
            return;
        }

        var pause = TimeSpan.FromSeconds(random.Between(0.0, 2) * offer.Burst / offer.CallsPerSecond);
        open += offer.Burst;
        instance.Host.Post(() =>
        {
            for (var i = 0; i < offer.Burst; i++)
            {
                instance.Run(CallAsync(instance, client, offer));
            }
        });
        world.Cluster.After(pause, () => SendNextBurst(instance, client));
    }

    private async Task CallAsync(Instance instance, KevaClient client, Offer offer)
    {
        var write = new OfferedWrite($"{Prefix}{writes.Count}", world.Now);
        writes.Add(write);
        using var patience = random.Chance(offer.ImpatientShare) ? new CancellationTokenSource(offer.Patience, instance.Clock) : null;
        var cancellation = patience?.Token ?? CancellationToken.None;
        try
        {
            await (offer.Value is { } value
                ? client.SetAsync(write.Key, value, ttl: null, cancellation)
                : client.IncrementAsync(write.Key, amount: 1, ttl: null, cancellation));
            write.Outcome = WriteEnd.Succeeded;
        }
        catch (KevaException error)
        {
            write.Outcome = Feature.IsUnknown(error) ? WriteEnd.Unknown : WriteEnd.Refused;
            write.Error = error;
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            write.Outcome = WriteEnd.Cancelled;
        }

        write.EndedAt = world.Now;
        open--;
        Require(write.Outcome != WriteEnd.Refused || write.CommittedAt is null, NeverAfterRefusal, $"the log has {write}");
        Require(write.Outcome != WriteEnd.Succeeded || write.CommittedAt is not null, Kept, $"the log lacks {write}");
    }

    private void OnCommitted(KeyChange change)
    {
        var key = Encoding.UTF8.GetString(change.Record.Key.Span);
        if (key.StartsWith(Prefix, StringComparison.Ordinal))
        {
            var write = writes[int.Parse(key.AsSpan(Prefix.Length), CultureInfo.InvariantCulture)];
            Require(write.CommittedAt is null, "a write happens at most once", $"the log has {write} twice");
            Require(write.Outcome != WriteEnd.Refused, NeverAfterRefusal, $"the log gets {write}");
            write.CommittedAt = world.Now;
        }
    }
}
