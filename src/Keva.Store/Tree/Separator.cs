namespace Keva.Store.Tree;

/// <summary>Makes the keys that separate the children of a branch.</summary>
internal static class Separator
{
    /// <summary>
    /// Returns the shortest prefix of <paramref name="right"/> that sorts after <paramref name="left"/>. The result is a copy, so that a
    /// branch does not keep a record's memory alive.
    /// </summary>
    public static KeyValueRecord Between(KeyValueRecord left, KeyValueRecord right)
    {
        var shared = left.KeySpan.CommonPrefixLength(right.KeySpan);
        return KeyValueRecord.KeyOnly(right.KeySpan[..(shared + 1)]);
    }
}
