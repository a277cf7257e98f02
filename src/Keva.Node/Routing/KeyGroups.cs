using System.Text;
using Keva.Node.Base.Text;
using Keva.Node.Gateway;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Layouts;

namespace Keva.Node.Routing;

/// <summary>
/// Says which Raft group stores a key: the group of a space, or group 0, which stores all keys outside of spaces. All keys of a request
/// must be looked up in the same version of the table of spaces. Otherwise, if a space were created between two lookups, the space's group
/// could get keys from outside the space.
/// </summary>
internal readonly struct KeyGroups(SpaceTable table)
{
    private const int MaxShown = 100;

    /// <summary>The space or part that has the key; null if group 0 has it.</summary>
    public Space? Find(ReadOnlyMemory<byte> key) => table.OwnerOf(key.Span);

    public Layout? Layout => table.Layout;

    /// <summary>The spaces that may contain keys with this prefix.</summary>
    public IEnumerable<Space> Overlapping(ReadOnlyMemory<byte> prefix) => Layout is not { } layout
        ? table.Overlapping(prefix)
        : layout.Homes.In(KeyInterval.OfPrefix(prefix)).SelectMany(range => range.Home.Groups).Distinct(StringComparer.Ordinal)
            .Select(table.Named).OfType<Space>();

    /// <summary>Whether both tables put the keys with the prefix into the same groups.</summary>
    public bool AgreesWith(KeyGroups other, ReadOnlyMemory<byte> prefix) =>
        Overlapping(prefix).Select(one => one.Group).SequenceEqual(other.Overlapping(prefix).Select(one => one.Group))
        && IsInOneGroup(prefix, out _) == other.IsInOneGroup(prefix, out _);

    /// <summary>
    /// Whether all keys with this prefix are in one group. If so, sets <paramref name="space"/> to their space, or to null if the keys are
    /// in group 0.
    /// </summary>
    public bool IsInOneGroup(ReadOnlyMemory<byte> prefix, out Space? space)
    {
        if (Layout is { } layout)
        {
            var owner = layout.OwnerOfAll(prefix);
            space = table.Named(owner ?? "");
            return owner is not null;
        }

        var overlapping = table.Overlapping(prefix).Take(2).ToArray();
        space = overlapping.FirstOrDefault();
        return overlapping.Length == 0 || prefix.Span.StartsWith(space!.Prefix.Span);
    }

    /// <summary>
    /// The space whose Raft group must run the transaction; null for group 0. Call this only if <see cref="WhyNot"/> returns null.
    /// </summary>
    public Space? SpaceOf(Transaction transaction) => Find(transaction.FirstKey);

    /// <summary>Why no single group can run the transaction; null if one group can.</summary>
    public KevaFailure? WhyNot(Transaction transaction)
    {
        if (Layout is { } layout)
        {
            return StemRules.WhyNot(layout, transaction);
        }

        var keys = KeysOf(transaction).ToArray();
        var first = keys.Length == 0 ? null : Find(keys[0]);
        foreach (var key in keys)
        {
            if (Find(key) is var other && other?.Group != first?.Group)
            {
                return SystemKeys.Contains(key.Span) || SystemKeys.Contains(keys[0].Span)
                    ? new KevaFailure(
                        KevaError.BadRequest,
                        $"The keys under '{Show((other ?? first)!.Prefix)}' are in a space, and sessions and locks are not: "
                        + "one request cannot change both.")
                    : new KevaFailure(
                        KevaError.BadRequest,
                        $"'{Show(keys[0])}' and '{Show(key)}' are in different Raft groups: "
                        + "one transaction cannot change both. Nothing was done.");
            }
        }

        var steps = transaction.Then.Concat(transaction.Else);
        if (first is not null && steps.Any(step => step.Session != UInt128.Zero))
        {
            return new KevaFailure(
                KevaError.BadRequest,
                $"The keys under '{Show(first.Prefix)}' are in a space, where no key can end with a session. "
                + "Give the key a time to live instead.");
        }

        foreach (var step in steps)
        {
            if (step.Form.Target == StepTarget.Prefix && !IsInOneGroup(step.Key, out _))
            {
                return new KevaFailure(
                    KevaError.BadRequest, $"The keys under '{Show(step.Key)}' are in several Raft groups: delete them space by space.");
            }
        }

        return null;
    }

    /// <summary>Returns the beginning of a key as text, so that an error message can quote it.</summary>
    public static string Show(ReadOnlyMemory<byte> key) => WholeCharacters.First(Encoding.UTF8.GetString(key.Span), MaxShown).ToString();

    /// <summary>The keys that decide which group gets the transaction. Sessions and the queues of locks are always in group 0.</summary>
    private static IEnumerable<ReadOnlyMemory<byte>> KeysOf(Transaction transaction) =>
        transaction.If.Select(condition => condition.Key).Concat(transaction.Then.Concat(transaction.Else).Select(step => step.Key));
}
