using System.Globalization;
using System.Text;
using Keva.Store.Spaces;

namespace Keva.Store.Layouts;

/// <summary>
/// Where a range of keys is: in group 0, in a space, or hashed onto the parts. A home names groups instead of numbering them, because a
/// rebuilt group gets a new number. Group 0 has the empty name, a space has its prefix, and a part has a name such as <c>part:7</c>.
/// </summary>
/// <param name="Group">The one group that has all keys; empty if <paramref name="Parts"/> is not 0.</param>
/// <param name="Parts">Onto how many parts the keys are hashed; 0 if they are in one group.</param>
/// <param name="Together">The delimiter that ends a key's stem; empty if the stem is the whole key.</param>
/// <param name="StemStart">The search for the delimiter begins at this byte of a key.</param>
internal sealed record Home(string Group, int Parts, string Together, int StemStart)
{
    public const int MaxParts = 64;
    public const int MaxTogetherBytes = 16;

    public static readonly Home Main = In(RaftGroup.MainName);

    private const string PartPrefix = "part:";

    private static readonly string[] PartNames =
        [.. Enumerable.Range(0, MaxParts).Select(part => PartPrefix + part.ToString(CultureInfo.InvariantCulture))];

    public bool IsSpread => Parts > 0;

    /// <summary>The names of all groups that have keys of this home.</summary>
    public IReadOnlyList<string> Groups => IsSpread ? PartNames[..Parts] : [Group];

    public static Home In(string group) => new(group, 0, "", 0);

    public static Home Spread(int parts, string prefix = "", string together = "") =>
        new("", parts, together, together.Length == 0 ? 0 : Encoding.UTF8.GetByteCount(prefix));

    public static bool IsPartName(ReadOnlySpan<byte> name) =>
        name.StartsWith("part:"u8) && name.Length > PartPrefix.Length
        && !name[PartPrefix.Length..].ContainsAnyExceptInRange((byte)'0', (byte)'9');

    /// <summary>The name of the group that has the key. This function is part of the format of the log, and must never change.</summary>
    public string OwnerOf(ReadOnlySpan<byte> key) =>
        IsSpread ? PartNames[ConsistentHash.PartOf(key[..(StemLengthOf(key) ?? key.Length)], Parts)] : Group;

    /// <summary>Whether the group had all keys that it has in this home. If parts are added, keys move only into the new parts.</summary>
    public bool AddsNoKeys(string group, Home before) =>
        before with { Parts = Parts } == this && before.Parts <= Parts && before.Groups.Contains(group, StringComparer.Ordinal);

    /// <summary>The length of the key up to the end of its delimiter; null if the key has none, and so is a stem by itself.</summary>
    public int? StemLengthOf(ReadOnlySpan<byte> key)
    {
        if (Together.Length == 0 || key.Length < StemStart)
        {
            return null;
        }

        Span<byte> delimiter = stackalloc byte[MaxTogetherBytes];
        delimiter = delimiter[..Encoding.UTF8.GetBytes(Together, delimiter)];
        return key[StemStart..].IndexOf(delimiter) is >= 0 and var at ? StemStart + at + delimiter.Length : null;
    }
}
