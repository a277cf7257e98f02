using System.Buffers;
using Keva.Store.Commands;

namespace Keva.Node.Http.Routes.Keys;

/// <summary>
/// Recognises the batches of sets that .NET clients up to 1.0.0 send without <c>Keva-Batch</c>, while they know no layout. Such a batch
/// must take no round. Its sets are independent, so one stopped group must not fail them all. Also, released clients leave cancelled sets
/// out of a retry. That retry could miss the group with the stored answer, and write the other sets twice.
/// </summary>
internal static class UnmarkedBatch
{
    private const int ClientIdLength = 32;

    private static readonly SearchValues<byte> HexDigits = SearchValues.Create("0123456789abcdef"u8);

    /// <summary>In all releases of the client, an application's own transaction begins with <c>if</c>, even an empty one.</summary>
    public static bool Matches(ReadOnlySpan<byte> body, Transaction transaction, ReadOnlySpan<byte> idempotencyKey) =>
        body.StartsWith("""{"then":[{"cmd":"""u8) && body.EndsWith("}]}"u8) && IsKeyOfClient(idempotencyKey) && HasOnlySets(transaction);

    /// <summary>Whether the key is a random GUID with its fixed version and variant, a dot, and a number from 1 on.</summary>
    public static bool IsKeyOfClient(ReadOnlySpan<byte> key) =>
        key.IndexOfAnyExcept(HexDigits) == ClientIdLength && key[12] == '4' && "89ab"u8.Contains(key[16])
        && key[ClientIdLength..] is [(byte)'.', .. [not (byte)'0', ..] number]
        && !number.ContainsAnyExceptInRange((byte)'0', (byte)'9');

    // A retry without the first set reads that set's key instead.
    private static bool HasOnlySets(Transaction transaction) => transaction is { If: [], Else: [], Then: [var first, ..] steps }
        && steps.Skip(first.Kind == StepKind.Get ? 1 : 0).All(step => step.Kind == StepKind.Set && step.Session == UInt128.Zero);
}
