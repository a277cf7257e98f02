namespace Keva.Serf.Wire;

/// <summary>
/// The constants of memberlist's LZW compression. It is the LZW variant that GIF uses, with 8-bit literals: codes have 9 to 12 bits, with
/// the least significant bit first. Code 256 clears the table, and code 257 ends the data.
/// </summary>
internal static class LzwCode
{
    public const int Clear = 256;

    public const int End = 257;

    public const int MinWidth = 9;

    public const int MaxWidth = 12;

    public const int TableSize = 1 << MaxWidth;

    /// <summary>The encoder clears the table before it would use this code.</summary>
    public const int LastCode = TableSize - 1;
}
