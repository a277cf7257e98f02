using Keva.Node.Contracts.Statistics;
using Keva.Store.Idempotency;

namespace Keva.Node.Memory.Usage;

/// <summary>How much of a shared limit is in use on this node.</summary>
/// <param name="Name">The limit's name in metrics and in JSON.</param>
/// <param name="Share">1 at the limit, and more in the reserve.</param>
/// <param name="Largest">Who holds most, in words; null if nobody holds anything.</param>
internal sealed record LimitUse(string Name, double Share, string? Largest, double LargestShare)
{
    public const string IdempotencyRecords = "idempotency_records";

    /// <param name="stores">This node's replicas. Each group has its own limit on idempotency records, and the fullest one counts.</param>
    public static LimitUse[] Measure(Callers callers, IEnumerable<StoreStatistics> stores) =>
        [.. callers.Limits.Select(Of), stores.Select(store => Of(store.AnswerOwners)).MaxBy(use => use.Share)!];

    private static LimitUse Of(SharedLimit shared)
    {
        double limit = Math.Max(1, shared.Limit);
        var largest = shared.Largest;
        var share = shared.Taken / limit;
        var largestHolds = largest?.Held(shared.Resource) ?? 0;
        return new(NameOf(shared.Resource), share, largest?.ToString(), largestHolds / limit);
    }

    private static LimitUse Of(IReadOnlyList<KeyValuePair<AnswerOwner, AnswerTotal>> owners)
    {
        var (owner, held) = owners.DefaultIfEmpty().MaxBy(one => one.Value.Share);
        var total = new AnswerTotal(owners.Sum(one => one.Value.Count), owners.Sum(one => one.Value.Bytes));
        return new(IdempotencyRecords, total.Share, owners is [] ? null : Describe(owner), held.Share);
    }

    private static string Describe(AnswerOwner owner) => owner switch
    {
        { Token: "", IsDotNet: true } => "the .NET clients",
        { Token: "" } => "the clients other than .NET's",
        { IsDotNet: true } => Caller.Describe(owner.Token),
        _ => $"{Caller.Describe(owner.Token)}, outside of the .NET client",
    };

    private static string NameOf(Resource resource) => resource switch
    {
        Resource.Connections => "connections",
        Resource.Watches => "watches",
        Resource.RequestBytes => "request_bytes",
        _ => "etcd_calls",
    };
}
