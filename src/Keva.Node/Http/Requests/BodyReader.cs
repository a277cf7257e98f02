using System.Buffers;
using System.Runtime.CompilerServices;
using Keva.Node.Gateway;
using Keva.Node.Http.Server;
using Keva.Raft;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Http.Requests;

/// <summary>Either a whole body, or the error that says why the body was refused. Exactly one of the two is null.</summary>
internal readonly record struct BodyOutcome(byte[]? Bytes, KevaFailure? Failure)
{
    public static implicit operator BodyOutcome(KevaFailure failure) => new(null, failure);
}

/// <summary>
/// Reads each request body into an array of exactly the body's length, because the log and the store keep the array. Stays within two
/// limits: the size of one body, and the bytes that all requests together may hold.
/// </summary>
internal static class BodyReader
{
    private const int FirstChunkedBytes = 4 * 1024;

    /// <summary>
    /// If more than this many bytes of a request body are unread, the node closes the connection, because that is cheaper than reading the
    /// rest.
    /// </summary>
    private const int MaxDrainBytes = 64 * 1024;

    private static readonly KevaFailure Busy = new(
        KevaError.Busy,
        "This node is receiving too many bytes of other requests; nothing was done, try again.");

    private static readonly KevaFailure TooSlow = new(KevaError.RequestTimeout, "The body arrived too slowly; nothing was done.");

    private static readonly KevaFailure Broken = new(KevaError.BadRequest, "The body is malformed or was cut off; nothing was done.");

    private static readonly KevaFailure Revoked = new(
        KevaError.Unauthenticated, "The token was revoked or expired while the body arrived; nothing was done.");

    /// <summary>Reads the body of <paramref name="exchange"/>, up to <paramref name="limit"/> bytes.</summary>
    /// <param name="tooLarge">The error for a longer body.</param>
    public static ValueTask<BodyOutcome> ReadAsync(HttpExchange exchange, int limit, KevaFailure tooLarge)
    {
        if (exchange.RequestHeaders.ContentLength is not { } length)
        {
            return ReadChunkedAsync(exchange, limit, tooLarge);
        }

        if (length > limit || !exchange.TryReserveBytes(length))
        {
            CloseIfLong(exchange, length);
            return new ValueTask<BodyOutcome>(length > limit ? tooLarge : Busy);
        }

        return length == 0
            ? new ValueTask<BodyOutcome>(new BodyOutcome([], null))
            : ReadExactlyAsync(exchange, (int)length);
    }

    /// <summary>
    /// Call this before answering a request without reading its body. The server reads and drops a short body, so that the connection stays
    /// usable. If the body is long, the node closes the connection, which tells the client to stop sending.
    /// </summary>
    public static void LeaveUnread(HttpExchange exchange)
    {
        if (exchange.RequestHeaders.ContentLength is { } length)
        {
            CloseIfLong(exchange, length);
        }
        else if (exchange.RequestHeaders.TransferEncoding.Count > 0)
        {
            exchange.CloseAfterAnswer();
        }
    }

    // The token was checked before the body, which a client can delay. Anonymous rights are exempt: they also count as revoked when they
    // only shrink, and the remaining rights may cover this request.
    private static BodyOutcome Accept(HttpExchange exchange, byte[] body) =>
        exchange.Token is { IsAnonymous: false, Revoked.IsCancellationRequested: true } ? Revoked : new BodyOutcome(body, null);

    private static void CloseIfLong(HttpExchange exchange, long length)
    {
        if (length > MaxDrainBytes)
        {
            exchange.CloseAfterAnswer();
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private static async ValueTask<BodyOutcome> ReadExactlyAsync(HttpExchange exchange, int length)
    {
        var reader = exchange.RequestBody;
        var bytes = GC.AllocateUninitializedArray<byte>(length);
        var filled = 0;
        try
        {
            while (true)
            {
                var result = await reader.ReadAsync();
                result.Buffer.CopyTo(bytes.AsSpan(filled));
                filled += (int)result.Buffer.Length;
                reader.AdvanceTo(result.Buffer.End);
                if (result.IsCompleted)
                {
                    Invariant.Check(filled == length, "the server delivers Content-Length bytes or throws");
                    return Accept(exchange, bytes);
                }
            }
        }
        catch (IOException exception) when (exception is not ConnectionResetException)
        {
            return RefuseBroken(exchange, exception);
        }
    }

    private static async ValueTask<BodyOutcome> ReadChunkedAsync(HttpExchange exchange, int limit, KevaFailure tooLarge)
    {
        var reader = exchange.RequestBody;
        var buffer = Array.Empty<byte>();
        var capacity = 0;
        var filled = 0;
        try
        {
            while (true)
            {
                var result = await reader.ReadAsync();
                var more = result.Buffer.Length;
                if (more > limit - filled)
                {
                    reader.AdvanceTo(result.Buffer.End);
                    exchange.CloseAfterAnswer();
                    return tooLarge;
                }

                var needed = filled + (int)more;
                if (needed > capacity)
                {
                    var grown = Math.Min(limit, Math.Max(needed, Math.Max(FirstChunkedBytes, 2 * (long)capacity)));
                    if (!exchange.TryReserveBytes(grown - capacity))
                    {
                        reader.AdvanceTo(result.Buffer.End);
                        exchange.CloseAfterAnswer();
                        return Busy;
                    }

                    capacity = (int)grown;
                    buffer = Grow(buffer, filled, capacity);
                }

                result.Buffer.CopyTo(buffer.AsSpan(filled));
                filled = needed;
                reader.AdvanceTo(result.Buffer.End);
                if (result.IsCompleted)
                {
                    return Accept(exchange, buffer.AsSpan(0, filled).ToArray());
                }
            }
        }
        catch (IOException exception) when (exception is not ConnectionResetException)
        {
            return RefuseBroken(exchange, exception);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>The server reported that the body is malformed, incomplete or too slow.</summary>
    private static KevaFailure RefuseBroken(HttpExchange exchange, IOException exception)
    {
        exchange.CloseAfterAnswer();
        return exception is BadHttpRequestException { StatusCode: StatusCodes.Status408RequestTimeout } ? TooSlow : Broken;
    }

    private static byte[] Grow(byte[] buffer, int filled, int capacity)
    {
        var larger = ArrayPool<byte>.Shared.Rent(capacity);
        buffer.AsSpan(0, filled).CopyTo(larger);
        ArrayPool<byte>.Shared.Return(buffer);
        return larger;
    }
}
