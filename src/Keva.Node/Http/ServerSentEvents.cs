using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Keva.Node.Gateway.Http;

/// <summary>
/// A body of server-sent events (HTML Living Standard). Each event is sent as soon as it is written. Sending the first event starts the
/// response.
/// </summary>
/// <remarks>
/// The base library's <c>SseFormatter</c> is not used, for two reasons: it cannot write the comments that keep an idle connection open, and
/// it writes an event's id after the event's data.
/// </remarks>
internal sealed class ServerSentEvents(HttpExchange exchange)
{
    // The data of an event must not contain line breaks, so the JSON is not indented.
    private static readonly JsonWriterOptions JsonOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly ArrayBufferWriter<byte> piece = new(512);
    private PipeWriter? body;

    /// <summary>Sends a comment. Clients ignore it, but it shows them that the connection works.</summary>
    public ValueTask SendCommentAsync(string comment)
    {
        piece.ResetWrittenCount();
        Write($": {comment}\n\n");
        return SendAsync();
    }

    /// <summary>Sends an id without an event. If the client reconnects, it continues after this id.</summary>
    public ValueTask SendIdAsync(long id)
    {
        piece.ResetWrittenCount();
        Write(string.Create(CultureInfo.InvariantCulture, $"id: {id}\n\n"));
        return SendAsync();
    }

    /// <param name="id">The event's id; null for none. A client that reconnects sends this id to resume after the event.</param>
    /// <param name="name">The kind of the event.</param>
    /// <param name="properties">Writes the properties of the event's JSON object.</param>
    public ValueTask SendAsync(long? id, string name, Action<Utf8JsonWriter> properties)
    {
        piece.ResetWrittenCount();
        if (id is { } number)
        {
            Write(string.Create(CultureInfo.InvariantCulture, $"id: {number}\n"));
        }

        Write($"event: {name}\ndata: ");
        using (var json = new Utf8JsonWriter(piece, JsonOptions))
        {
            json.WriteStartObject();
            properties(json);
            json.WriteEndObject();
        }

        Write("\n\n");
        return SendAsync();
    }

    private ValueTask SendAsync()
    {
        body ??= exchange.StartStream(KevaHeaders.EventStream);
        return exchange.WritePieceAsync(body, piece.WrittenMemory);
    }

    private void Write(string text) => Encoding.UTF8.GetBytes(text, piece);
}
