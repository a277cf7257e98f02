using System.Collections.Immutable;
using System.Text;

namespace Keva.Node.Security;

/// <summary>
/// The rights of a token. Each right is a string: <c>read:app/*</c>, <c>write:app/ci/*</c> (which includes reading), <c>metrics</c>,
/// <c>backup</c>, <c>observe</c> for the cluster's state, <c>operate</c> for requests that change the cluster, or <c>admin</c> for
/// everything.
/// </summary>
internal sealed class AccessRights
{
    /// <summary>The maximum number of rights of one token. Each right has at most <see cref="MaxBytes"/> bytes.</summary>
    public const int MaxCount = 64;

    public const int MaxBytes = 1024;

    public const string Observe = "observe";

    private const string Read = "read:";
    private const string Write = "write:";
    private const string Metrics = "metrics";
    private const string Backup = "backup";
    private const string Operate = "operate";
    private const string Admin = "admin";

    private readonly List<KeyPattern> readable = [];
    private readonly List<KeyPattern> writable = [];

    /// <param name="rights">
    /// The rights as strings. An unknown right is not an error, because a later release may have added it. Such a right allows nothing.
    /// </param>
    public AccessRights(IEnumerable<string> rights)
    {
        Texts = [.. rights];
        foreach (var right in Texts)
        {
            switch (right)
            {
                case Metrics:
                    MayReadMetrics = true;
                    break;
                case Backup:
                    MayBackUp = true;
                    break;
                case Observe:
                    MayReadMetrics = MayObserve = true;
                    break;
                case Operate:
                    MayReadMetrics = MayObserve = MayOperate = true;
                    break;
                case Admin:
                    MayReadMetrics = MayBackUp = MayObserve = MayOperate = IsAdmin = true;
                    writable.Add(KeyPattern.All);
                    break;
                case var _ when PatternOf(right, Read) is { } pattern:
                    readable.Add(pattern);
                    break;
                case var _ when PatternOf(right, Write) is { } pattern:
                    writable.Add(pattern);
                    break;
            }
        }

        readable.AddRange(writable);
    }

    /// <summary>
    /// The rights that every request has if the cluster has no tokens. Tokens store their rights as strings, and no string stands for these
    /// rights. So no stored token can ever have them.
    /// </summary>
    public static AccessRights Unlimited { get; } = new([Admin]) { Texts = [] };

    /// <summary>The rights as the user wrote them.</summary>
    public ImmutableArray<string> Texts { get; private init; }

    public bool MayReadMetrics { get; }

    public bool MayBackUp { get; }

    public bool MayObserve { get; }

    public bool MayOperate { get; }

    public bool IsAdmin { get; }

    /// <summary>Whether the token may write at least one key.</summary>
    public bool IsWriter => writable.Count > 0;

    /// <summary>Whether the token allows more than reading metrics. A backup job needs the list of members, to fail over.</summary>
    public bool IsClient => MayBackUp || MayObserve || readable.Count > 0;

    /// <summary>Why a new token cannot have this right; null if it can.</summary>
    public static string? Validate(string right)
    {
        if (Encoding.UTF8.GetByteCount(right) > MaxBytes)
        {
            return $"a right has {MaxBytes} bytes at most";
        }

        if (right is Metrics or Backup or Observe or Operate or Admin || (PatternOf(right, Read) ?? PatternOf(right, Write)) is not null)
        {
            return null;
        }

        return "a right is 'read:KEY', 'write:KEY', 'metrics', 'backup', 'observe', 'operate' or 'admin'; "
            + "with a star at the end, KEY stands for all keys with this beginning, as in 'read:app/*'";
    }

    /// <summary>Why requests without a token cannot have this right; null if they can.</summary>
    public static string? ValidateAnonymous(string right) => right switch
    {
        Admin => "requests without a token cannot have the right 'admin': anybody who reaches a node could create tokens",
        Backup => "requests without a token cannot have the right 'backup': a backup has all keys, and the list of tokens",
        _ => Validate(right),
    };

    /// <summary>Whether these rights contain every right of <paramref name="others"/>, compared by their exact text.</summary>
    public bool ContainsAll(AccessRights others) => others.Texts.All(Texts.Contains);

    public bool MayRead(ReadOnlySpan<byte> key) => Includes(readable, key);

    public bool MayWrite(ReadOnlySpan<byte> key) => Includes(writable, key);

    public bool MayReadAllBelow(ReadOnlySpan<byte> prefix) => IncludesAllBelow(readable, prefix);

    public bool MayReadAnyBelow(ReadOnlyMemory<byte> prefix) => readable.Exists(pattern => pattern.IncludesAnyBelow(prefix.Span));

    public bool MayWriteAllBelow(ReadOnlySpan<byte> prefix) => IncludesAllBelow(writable, prefix);

    private static KeyPattern? PatternOf(string right, string kind) =>
        right.StartsWith(kind, StringComparison.Ordinal) ? KeyPattern.Parse(right[kind.Length..]) : null;

    private static bool Includes(List<KeyPattern> patterns, ReadOnlySpan<byte> key)
    {
        foreach (var pattern in patterns)
        {
            if (pattern.Includes(key))
            {
                return true;
            }
        }

        return false;
    }

    private static bool IncludesAllBelow(List<KeyPattern> patterns, ReadOnlySpan<byte> prefix)
    {
        foreach (var pattern in patterns)
        {
            if (pattern.IncludesAllBelow(prefix))
            {
                return true;
            }
        }

        return false;
    }
}
