using System.Collections.Immutable;
using System.Text;
using Keva.Node.Base.Text;
using Keva.Node.Configuration.Hocon;

namespace Keva.Node.Platform.Memory;

/// <summary>A limit on the data of one prefix on this node: an item of <c>store.quotas</c>.</summary>
internal sealed record Quota(string Prefix, long MaxBytes)
{
    /// <summary>Each write is compared with each quota.</summary>
    public const int MaxCount = 64;

    // A smaller size is probably a number whose unit was forgotten.
    private const long MinBytes = 1024;
    private const long MostBytes = 1L << 46;

    public static bool IsValidPrefix(string prefix) =>
        prefix.Length > 0 && PrintableText.Validate(prefix, "prefix", PrintableText.MaxNameBytes) is null;

    /// <summary>Reads items of the form <c>PREFIX=SIZE</c>, and orders them by prefix.</summary>
    /// <param name="problem">The rule that the items break; null if they are valid.</param>
    public static ImmutableArray<Quota> FromItems(IReadOnlyList<string> items, out string? problem)
    {
        var quotas = items.Select(FromItem).OfType<Quota>().OrderBy(quota => quota.Prefix, StringComparer.Ordinal).ToArray();
        problem = quotas switch
        {
            _ when quotas.Length < items.Count => "must be PREFIX=SIZE with commas between them, such as reports/=200MiB,cache/=1GiB",
            { Length: > MaxCount } => $"must have at most {MaxCount} quotas",
            _ when quotas.Any(quota => quota.MaxBytes is < MinBytes or > MostBytes) => "must have sizes from 1KiB to 65536GiB",
            _ when quotas.Any(quota => quota.Prefix.EndsWith('*')) => "must have prefixes without a star at their end",
            _ when quotas.DistinctBy(quota => quota.Prefix, StringComparer.Ordinal).Count() < quotas.Length => "must name each prefix once",
            _ => null,
        };
        return problem is null ? [.. quotas] : [];
    }

    /// <summary>The prefixes of the keys that count towards this quota, and may be evicted.</summary>
    public ImmutableArray<byte[]> EvictableAmong(IReadOnlyList<byte[]> evictPrefixes)
    {
        var own = Encoding.UTF8.GetBytes(Prefix);
        return evictPrefixes.Any(evictable => own.AsSpan().StartsWith(evictable))
            ? [own]
            : [.. evictPrefixes.Where(evictable => evictable.AsSpan().StartsWith(own))];
    }

    // A shell or an environment variable passes an array on as text. Its brackets and quotes would match no key.
    // A prefix like "a/=1MiB;b/" stems from a wrong separator.
    private static Quota? FromItem(string item) =>
        item.LastIndexOf('=') is > 0 and var at
        && item[..at].Trim() is not ['[' or '"' or '\'', ..] and var prefix
        && IsValidPrefix(prefix)
        && !(prefix.Contains('=', StringComparison.Ordinal) && prefix.AsSpan().ContainsAny(" ;|:"))
        && ByteSizeFormat.TryParse(item[(at + 1)..].Trim(), out var bytes, out _)
            ? new Quota(prefix, bytes)
            : null;
}
