using System.Text;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Layouts;

namespace Keva.Node.Routing;

/// <summary>Why a plan keeps a prefix in group 0. The numbers are part of the protocol between nodes, and 2 is reserved.</summary>
internal enum KeepReason
{
    Asked = 0,
    Leases = 1,
    Sessions = 3,
    PrefixDeletes = 4,
    Transactions = 5,
    Etcd = 6,
    Versions = 7,
}

internal sealed record KeptPrefix(string Prefix, KeepReason Reason);

/// <summary>Asks a node for the uses of keys that spreading would harm. The answer is a <see cref="KeyUsageReport"/>.</summary>
internal sealed record AskKeyUsage
{
    public static readonly AskKeyUsage Instance = new();
}

/// <param name="Seconds">For how long the node has counted; null if the node did not answer.</param>
internal sealed record KeyUsageReport(long? Seconds, IReadOnlyList<KeptPrefix> Uses);

/// <summary>
/// Remembers the prefixes that clients have used in a way that spreading would harm. If there are too many, shorter prefixes replace
/// them. Any thread may use this class.
/// </summary>
internal sealed class KeyUsage
{
    public const int MaxCount = 128;

    private readonly Lock gate = new();
    private HashSet<KeptPrefix> uses = [];

    public IReadOnlyList<KeptPrefix> All
    {
        get
        {
            lock (gate)
            {
                return [.. uses.OrderBy(use => use.Prefix, StringComparer.Ordinal).ThenBy(use => use.Reason)];
            }
        }
    }

    public void Record(ReadOnlySpan<byte> prefix, KeepReason reason)
    {
        if (SystemKeys.Contains(prefix))
        {
            return;
        }

        // A prefix may end inside a character. A shorter prefix covers the same keys.
        var text = Encoding.UTF8.GetString(prefix[..Math.Min(prefix.Length, LayoutRules.MaxPrefixBytes)]);
        var use = new KeptPrefix(text.Split('\uFFFD')[0], reason);
        lock (gate)
        {
            if (!uses.Contains(use)
                && !uses.Any(other => other.Reason == reason && use.Prefix.StartsWith(other.Prefix, StringComparison.Ordinal)))
            {
                uses.Add(use);
            }

            while (uses.Count > MaxCount)
            {
                uses = [.. uses.Select(one => one with { Prefix = Shorten(one.Prefix) })];
            }
        }
    }

    public void RecordSessionKey(ReadOnlySpan<byte> key) =>
        Record(FolderOf(key) is { IsEmpty: false } folder ? folder : key, KeepReason.Sessions);

    public void Record(Transaction transaction)
    {
        if (HasOnePlainKey(transaction) || IdempotentWrites.OnlyForgets(transaction)
            || transaction.OnlyReads || transaction.IsConditionalRead || IsTestKey(transaction.FirstKey.Span))
        {
            return;
        }

        foreach (var step in transaction.Then.Concat(transaction.Else).Where(step => !SystemKeys.Contains(step.Key.Span)))
        {
            if (step.Kind == StepKind.DeletePrefix)
            {
                Record(step.Key.Span, KeepReason.PrefixDeletes);
            }
            else if (step.Session != UInt128.Zero)
            {
                RecordSessionKey(step.Key.Span);
            }
        }

        // The .NET client batches single writes into transactions that only set keys, and sends them one by one after a refusal.
        if (!transaction.If.IsEmpty || transaction.Then.Any(step => step.Kind != StepKind.Set))
        {
            RecordKeys([.. transaction.If.Select(one => one.Key), .. transaction.Then.Concat(transaction.Else).Select(one => one.Key)]);
        }
    }

    // Most transactions are conditional writes and increments.
    private static bool HasOnePlainKey(Transaction transaction) =>
        transaction is { If: [] or [_], Then: [{ Kind: not StepKind.DeletePrefix } step], Else: [] }
        && step.Session == UInt128.Zero && step.Key.Span.SequenceEqual(transaction.FirstKey.Span);

    // The transfers of keva verify would otherwise keep each space that a run has checked.
    private static bool IsTestKey(ReadOnlySpan<byte> key) => key.IndexOf("keva-verify/"u8) >= 0;

    private static ReadOnlySpan<byte> FolderOf(ReadOnlySpan<byte> key) => key[..(key.LastIndexOfAny("/:"u8) + 1)];

    // The first folder stays as long as possible, because a shorter prefix would keep unrelated keys.
    private string Shorten(string prefix)
    {
        if (uses.Any(use => FirstFolderOf(use.Prefix).Length < use.Prefix.Length))
        {
            return FirstFolderOf(prefix);
        }

        return prefix.Length < uses.Max(use => use.Prefix.Length)
            ? prefix
            : prefix[..Math.Max(0, prefix.Length - (prefix is [.., var last] && char.IsLowSurrogate(last) ? 2 : 1))];
    }

    private static string FirstFolderOf(string prefix) =>
        prefix.AsSpan().IndexOfAny('/', ':') is >= 0 and var at ? prefix[..(at + 1)] : prefix;

    private void RecordKeys(ReadOnlyMemory<byte>[] keys)
    {
        if (keys.All(key => key.Span.SequenceEqual(keys[0].Span)))
        {
            return;
        }

        var common = FolderOf(keys[0].Span[..keys.Min(key => key.Span.CommonPrefixLength(keys[0].Span))]);
        foreach (var key in common.IsEmpty ? keys : [keys[0][..common.Length]])
        {
            var end = common.IsEmpty ? key.Span.IndexOfAny("/:"u8) + 1 : 0;
            Record(end > 0 ? key.Span[..end] : key.Span, KeepReason.Transactions);
        }
    }
}
