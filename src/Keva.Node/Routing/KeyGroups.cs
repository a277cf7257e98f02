using System.Text;
using Keva.Node.Base.Text;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Spaces;

namespace Keva.Node.Routing;

/// <summary>
/// Says which Raft group stores a key. All keys of a request must be looked up in the same version of the table of spaces. Otherwise, if a
/// space were created between two lookups, the space's group could get keys from outside the space.
/// </summary>
internal readonly struct KeyGroups(SpaceTable table)
{
    private const int MaxExcerptLength = 100;

    public RaftGroup Find(ReadOnlyMemory<byte> key) => table.OwnerOf(key.Span);

    public SpaceTable Table => table;

    /// <summary>The spaces and parts that may contain keys with this prefix.</summary>
    public IEnumerable<Space> Overlapping(ReadOnlyMemory<byte> prefix) => table.Layout.Homes.In(KeyInterval.ForPrefix(prefix))
        .SelectMany(range => range.Home.Groups).Distinct(StringComparer.Ordinal).Select(table.Named).OfType<Space>();

    /// <summary>Whether both tables put the keys with the prefix into the same groups.</summary>
    public bool AgreesWith(KeyGroups other, ReadOnlyMemory<byte> prefix) =>
        Overlapping(prefix).Select(one => one.Group).SequenceEqual(other.Overlapping(prefix).Select(one => one.Group))
        && IsInOneGroup(prefix, out _) == other.IsInOneGroup(prefix, out _);

    /// <summary>Whether all keys with this prefix are in one group. If not, sets <paramref name="group"/> to group 0.</summary>
    public bool IsInOneGroup(ReadOnlyMemory<byte> prefix, out RaftGroup group)
    {
        var owner = table.Layout.OwnerOfAll(prefix);
        group = table.GroupNamed(owner ?? RaftGroup.MainName);
        return owner is not null;
    }

    /// <summary>The group of the first key. It keeps the transaction's idempotency record.</summary>
    public RaftGroup GroupOf(Transaction transaction) => Find(transaction.FirstKey);

    /// <summary>Why no single group can run the transaction; null if one group can.</summary>
    public KevaFailure? Validate(Transaction transaction, Atomicity atomicity) => StemRules.Validate(table.Layout, transaction, atomicity);

    /// <summary>Returns the beginning of a key as text, so that an error message can quote it.</summary>
    public static string Excerpt(ReadOnlyMemory<byte> key) =>
        TextTruncation.Truncate(Encoding.UTF8.GetString(key.Span), MaxExcerptLength).ToString();
}
