using Keva.Api;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Layouts;
using Keva.Store.Rounds;

namespace Keva.Node.Routing;

/// <summary>
/// Decides which requests a layout allows without rounds. Spread keys count as together only within one stem, even if chance has put two
/// stems into the same part. So a program that works today still works with more parts.
/// </summary>
internal static class StemRules
{
    private static readonly KevaFailure TakenForBatch = new(
        KevaError.BadRequest,
        "The keys are not together, and the request has the form of an older .NET client's batch: it only sets keys, and its "
        + "Idempotency-Key is a GUID, a dot and a number. Nothing was done. To send a transaction, begin the body with \"if\":[], and use "
        + "a new Idempotency-Key.");

    /// <summary>Why no single group may run the transaction; null if the group of its first key may.</summary>
    public static KevaFailure? Validate(Layout layout, Transaction transaction, Atomicity atomicity = Atomicity.Always)
    {
        var steps = transaction.Then.Concat(transaction.Else);
        if (steps.FirstOrDefault(step => step.Session != UInt128.Zero && !StaysInMain(layout, step.Key.Span))
            is { Key.IsEmpty: false } bound)
        {
            return Refusal(
                layout,
                bound.Key,
                $"'{KeyGroups.Excerpt(bound.Key)}' is outside of the main Raft group, where no key can end with a session. "
                + "Give the key a time to live instead");
        }

        if (FindStrayKey(layout, transaction, atomicity) is not { } stray)
        {
            return null;
        }

        var isSpread = HasSpread(layout, transaction.FirstKey, isPrefix: false) || HasSpread(layout, stray.Key, stray.IsPrefix);
        if (!isSpread && FindStrayKey(Wanted(layout), transaction, atomicity) is null)
        {
            return KevaFailure.WrongGroup;
        }

        var refusal = atomicity == Atomicity.WithoutRound ? TakenForBatch : Explain(layout, transaction, stray, isSpread);
        return refusal with { Reason = ErrorReasons.NotTogether };
    }

    private static KevaFailure Explain(
        Layout layout, Transaction transaction, (ReadOnlyMemory<byte> Key, bool IsPrefix) stray, bool isSpread)
    {
        var first = transaction.FirstKey;
        var isFirstSpread = HasSpread(layout, first, isPrefix: false);
        var excerpt = KeyGroups.Excerpt(stray.Key);
        if (!stray.IsPrefix)
        {
            // Advise to move the keys that are outside of group 0.
            var outside = isFirstSpread || HomeOf(layout, stray.Key.Span) == Home.Main ? first : stray.Key;
            return Refusal(
                layout, outside, $"{NameOf(first)} and {NameOf(stray.Key)} are not together, so one transaction cannot change both");
        }

        return isSpread
            ? Refusal(
                layout,
                isFirstSpread ? first : stray.Key,
                $"The keys under '{excerpt}' are not together, so only --no-atomic (in HTTP: atomic=false) can delete them")
            : new KevaFailure(KevaError.BadRequest, $"The keys under '{excerpt}' are in several Raft groups: delete them space by space.");
    }

    /// <summary>
    /// Whether the transaction may have any keys, because it can take a round. Reads need no round, the keys of etcd's leases stay in
    /// group 0, and the refusal of a batch tells its client that the layout has changed.
    /// </summary>
    public static bool AreLiftedByRounds(Transaction transaction, Atomicity atomicity) =>
        transaction is { OnlyReads: false, IsConditionalRead: false }
        && (atomicity == Atomicity.Always || (atomicity == Atomicity.None && transaction.Then.Any(Shares.IsPrefix)))
        && !transaction.Then.Concat(transaction.Else).Any(step => Leases.IsLease(step.Session));

    private static string NameOf(ReadOnlyMemory<byte> key) =>
        SystemKeys.Contains(key.Span) ? "the session or lock" : $"'{KeyGroups.Excerpt(key)}'";

    private static Layout Wanted(Layout layout) => layout with { Homes = layout.Rules.Map };

    private static Home HomeOf(Layout layout, ReadOnlySpan<byte> key) => SystemKeys.Contains(key) ? Home.Main : layout.Homes.At(key);

    private static bool StaysInMain(Layout layout, ReadOnlySpan<byte> key) =>
        SystemKeys.Contains(key) || (layout.Homes.At(key) == Home.Main && layout.Rules.Map.At(key) == Home.Main);

    private static bool HasSpread(Layout layout, ReadOnlyMemory<byte> key, bool isPrefix) =>
        isPrefix ? layout.Homes.In(KeyInterval.ForPrefix(key)).Any(range => range.Home.IsSpread) : HomeOf(layout, key.Span).IsSpread;

    /// <summary>A key or prefix of the transaction that is not together with its first key; null if there is none.</summary>
    private static (ReadOnlyMemory<byte> Key, bool IsPrefix)? FindStrayKey(Layout layout, Transaction transaction, Atomicity atomicity)
    {
        var first = transaction.FirstKey;
        var home = HomeOf(layout, first.Span);
        var needsOneStem = atomicity != Atomicity.None && !transaction.OnlyReads;
        var owner = needsOneStem ? null : layout.OwnerOf(first.Span);
        var keys = transaction.If.Select(condition => (condition.Key, IsPrefix: false))
            .Concat(transaction.Then.Concat(transaction.Else).Select(step => (step.Key, IsPrefix: step.Form.Target == StepTarget.Prefix)));
        foreach (var (key, isPrefix) in keys)
        {
            var isTogether = needsOneStem
                ? HomeOf(layout, key.Span) == home && (!home.IsSpread || StemOf(key).SequenceEqual(StemOf(first)))
                : layout.OwnerOf(key.Span) == owner;
            if (isPrefix && layout.OwnerOfAll(key) is null)
            {
                return (key, true);
            }

            if (!isTogether)
            {
                return (key, false);
            }
        }

        return null;

        ReadOnlySpan<byte> StemOf(ReadOnlyMemory<byte> key) => key.Span[..(home.StemLengthOf(key.Span) ?? key.Length)];
    }

    private static KevaFailure Refusal(Layout layout, ReadOnlyMemory<byte> key, string reason)
    {
        var prefix = KeyGroups.Excerpt(key.Span.LastIndexOfAny("/:"u8) is >= 0 and var at ? key[..(at + 1)] : key);
        var space = HomeOf(layout, key.Span).Group;
        return new KevaFailure(
            KevaError.BadRequest,
            $"{reason}. Nothing was done. To bring the keys together: keva unspread '{(space.Length > 0 ? space : prefix)}'");
    }
}
