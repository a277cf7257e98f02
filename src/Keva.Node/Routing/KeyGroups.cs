using System.Text;
using Keva.Node.Base.Text;
using Keva.Node.Gateway;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Node.Routing;

/// <summary>
/// Says which Raft group stores a key. All keys of a request must be looked up in the same version of the table of spaces. Otherwise, if a
/// space were created between two lookups, the space's group could get keys from outside the space.
/// </summary>
internal readonly struct KeyGroups(SpaceTable table)
{
    private const int MaxExcerptLength = 100;

    /// <summary>The space or part that has the key; null if group 0 has it.</summary>
    public Space? Find(ReadOnlyMemory<byte> key) => table.OwnerOf(key.Span);

    public SpaceTable Table => table;

    /// <summary>The spaces and parts that may contain keys with this prefix.</summary>
    public IEnumerable<Space> Overlapping(ReadOnlyMemory<byte> prefix) => table.Layout.Homes.In(KeyInterval.ForPrefix(prefix))
        .SelectMany(range => range.Home.Groups).Distinct(StringComparer.Ordinal).Select(table.Named).OfType<Space>();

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
        var owner = table.Layout.OwnerOfAll(prefix);
        space = table.Named(owner ?? "");
        return owner is not null;
    }

    /// <summary>
    /// The space whose Raft group must run the transaction; null for group 0. Call this only if <see cref="Validate"/> returns null.
    /// </summary>
    public Space? SpaceOf(Transaction transaction) => Find(transaction.FirstKey);

    /// <summary>Why no single group can run the transaction; null if one group can.</summary>
    public KevaFailure? Validate(Transaction transaction) => StemRules.Validate(table.Layout, transaction);

    /// <summary>Returns the beginning of a key as text, so that an error message can quote it.</summary>
    public static string Excerpt(ReadOnlyMemory<byte> key) =>
        TextTruncation.Truncate(Encoding.UTF8.GetString(key.Span), MaxExcerptLength).ToString();
}
