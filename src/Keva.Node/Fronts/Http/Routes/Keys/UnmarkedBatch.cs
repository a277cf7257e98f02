using System.Buffers;

namespace Keva.Node.Fronts.Http.Routes.Keys;

/// <summary>
/// Recognises the batches of sets that the .NET client sends without <c>Keva-Batch</c>, while it knows no layout. Such a batch must take no
/// round. Its sets are independent, so one stopped group must not fail them all. Also, released clients leave cancelled sets out of a
/// retry. That retry could miss the group with the stored answer, and write the other sets twice.
/// </summary>
internal static class UnmarkedBatch
{
    private const int ClientIdLength = 32;

    private static readonly SearchValues<byte> HexDigits = SearchValues.Create("0123456789abcdef"u8);

    /// <summary>In all releases of the client, an application's own transaction begins with <c>if</c>, even an empty one.</summary>
    public static bool Matches(ReadOnlySpan<byte> body, ReadOnlySpan<byte> idempotencyKey) =>
        body.StartsWith("""{"then":[{"cmd":"""u8)
        && idempotencyKey.IndexOfAnyExcept(HexDigits) == ClientIdLength
        && idempotencyKey[ClientIdLength..] is [(byte)'.', .. { IsEmpty: false } number]
        && !number.ContainsAnyExceptInRange((byte)'0', (byte)'9');
}
