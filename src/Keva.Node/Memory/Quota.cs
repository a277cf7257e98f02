using System.Collections.Immutable;
using System.Text;
using Keva.Node.Base.Text;
using Keva.Node.Configuration.Hocon;

namespace Keva.Node.Memory;

/// <summary>A limit on the data of one prefix on this node: an item of <c>store.quotas</c>.</summary>
internal sealed record Quota(string Prefix, long MaxBytes)
{
    /// <summary>Each write is compared with each quota.</summary>
    public const int MaxCount = 64;

    // A smaller size is probably a number whose unit was forgotten.
    private const long MinBytes = 1024;
    private const long MostBytes = 1L << 46;
    private const long MinAllowanceBytes = 64 * 1024;

    /// <summary>By how much locks and renamed keys may exceed the quota.</summary>
    public long AllowanceBytes => Math.Max(MinAllowanceBytes, MaxBytes / 10);

    public static bool IsValidPrefix(string prefix) =>
        prefix.Length > 0 && PrintableText.Validate(prefix, "prefix", PrintableText.MaxNameBytes) is null;

    /// <summary>Reads items of the form <c>PREFIX=SIZE</c>, and orders them by prefix.</summary>
    /// <param name="problem">The rule that the items break; null if they are valid.</param>
    public static ImmutableArray<Quota> FromItems(IReadOnlyList<string> items, out string? problem)
    {
        var quotas = items.Select(FromItem).OfType<Quota>().OrderBy(quota => quota.Prefix, StringComparer.Ordinal).ToArray();
        problem = FindProblem(quotas, items.Count);
        return problem is null ? [.. quotas] : [];
    }

    /// <summary>The prefixes of the keys that count towards this quota, and may be evicted.</summary>
    public ImmutableArray<byte[]> EvictableAmong(IReadOnlyList<byte[]> evictPrefixes)
    {
        var own = Encoding.UTF8.GetBytes(Prefix);
        if (evictPrefixes.Any(evictable => own.AsSpan().StartsWith(evictable)))
        {
            return [own];
        }

        return [.. evictPrefixes.Where(evictable => evictable.AsSpan().StartsWith(own))];
    }

    private static string? FindProblem(Quota[] quotas, int itemCount)
    {
        if (quotas.Length < itemCount)
        {
            return "must be PREFIX=SIZE with commas between them, such as reports/=200MiB,cache/=1GiB";
        }

        if (quotas.Length > MaxCount)
        {
            return $"must have at most {MaxCount} quotas";
        }

        if (quotas.Any(quota => quota.MaxBytes is < MinBytes or > MostBytes))
        {
            return "must have sizes from 1KiB to 65536GiB";
        }

        if (quotas.Any(quota => quota.Prefix.EndsWith('*')))
        {
            return "must have prefixes without a star at their end";
        }

        if (quotas.DistinctBy(quota => quota.Prefix, StringComparer.Ordinal).Count() < quotas.Length)
        {
            return "must name each prefix once";
        }

        return null;
    }

    /// <summary>Returns null if the item is malformed.</summary>
    private static Quota? FromItem(string item)
    {
        var equalsAt = item.LastIndexOf('=');
        if (equalsAt <= 0)
        {
            return null;
        }

        // A shell or an environment variable passes an array on as text. Its brackets and quotes would match no key.
        var prefix = item[..equalsAt].Trim();
        var startsLikeArray = prefix is ['[' or '"' or '\'', ..];
        if (startsLikeArray || !IsValidPrefix(prefix))
        {
            return null;
        }

        // A prefix like "a/=1MiB;b/" stems from a wrong separator, or from two quotas in one item of an array.
        if (prefix.Contains('=', StringComparison.Ordinal) && prefix.AsSpan().ContainsAny(" ,;|:"))
        {
            return null;
        }

        var size = item[(equalsAt + 1)..].Trim();
        return ByteSizeFormat.TryParse(size, out var bytes, out _) ? new Quota(prefix, bytes) : null;
    }
}
