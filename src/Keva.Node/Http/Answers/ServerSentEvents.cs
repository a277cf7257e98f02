using System.Globalization;
using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Keva.Node.Http.Server;

namespace Keva.Node.Http.Answers;

/// <summary>A body of server-sent events (HTML Living Standard). Sending the first event starts the response.</summary>
/// <remarks>
/// The base library's <c>SseFormatter</c> is not used, for two reasons: it cannot write the comments that keep an idle connection open, and
/// it writes an event's id after the event's data.
/// </remarks>
internal sealed class ServerSentEvents(HttpExchange exchange)
{
    private const int FlushThreshold = 2 * 1024;

    private PipeWriter? writer;

    /// <summary>The events that are not sent yet.</summary>
    public JsonBody Unsent => exchange.Body;

    /// <summary>Whether the caller should call <see cref="FlushAsync"/> before it adds another event.</summary>
    public bool IsFull => Unsent.Length >= FlushThreshold;

    /// <summary>Sends a comment. Clients ignore it, but it shows them that the connection works.</summary>
    public ValueTask SendCommentAsync(string comment)
    {
        Write($": {comment}\n\n");
        return FlushAsync();
    }

    /// <summary>Sends an id without an event. If the client reconnects, it continues after this id.</summary>
    public ValueTask SendIdAsync(string id)
    {
        Write($"id: {id}\n\n");
        return FlushAsync();
    }

    /// <inheritdoc cref="Add"/>
    public ValueTask SendAsync(long? id, string name, Action<Utf8JsonWriter> properties)
    {
        Add(id?.ToString(CultureInfo.InvariantCulture), name, properties);
        return FlushAsync();
    }

    /// <summary>Sends an event whose data is a record.</summary>
    public ValueTask SendAsync<T>(long? id, string name, T data, JsonTypeInfo<T> type)
    {
        JsonSerializer.Serialize(BeginEvent(id?.ToString(CultureInfo.InvariantCulture), name), data, type);
        EndEvent();
        return FlushAsync();
    }

    /// <param name="id">The event's id; null for none. A client that reconnects sends this id to resume after the event.</param>
    /// <param name="name">The kind of the event.</param>
    /// <param name="properties">Writes the properties of the event's JSON object.</param>
    public void Add(string? id, string name, Action<Utf8JsonWriter> properties)
    {
        var json = BeginEvent(id, name);
        json.WriteStartObject();
        properties(json);
        json.WriteEndObject();
        EndEvent();
    }

    /// <exception cref="OperationCanceledException">The client has disconnected.</exception>
    public ValueTask FlushAsync() => Unsent.Length == 0
        ? ValueTask.CompletedTask
        : exchange.WriteBodyAsync(writer ??= exchange.StartStream(KevaHeaders.EventStream));

    /// <summary>Removes and returns the unsent events. They must have no long key or value (<see cref="JsonBody.Whole"/>).</summary>
    public byte[] TakeEncoded()
    {
        var encoded = Unsent.Whole!.Value.ToArray();
        Unsent.Clear();
        return encoded;
    }

    /// <summary>Sends what <see cref="TakeEncoded"/> has returned, for this stream or for another.</summary>
    public async ValueTask SendEncodedAsync(ReadOnlyMemory<byte> events)
    {
        writer ??= exchange.StartStream(KevaHeaders.EventStream);
        for (var sent = 0; sent < events.Length; sent += BodySender.SmallSliceBytes)
        {
            await exchange.WriteChunkAsync(writer, events.Slice(sent, Math.Min(BodySender.SmallSliceBytes, events.Length - sent)));
        }
    }

    private Utf8JsonWriter BeginEvent(string? id, string name)
    {
        Unsent.IsStreaming = true;
        if (id is not null)
        {
            Write($"id: {id}\n");
        }

        Write($"event: {name}\ndata: ");
        return Unsent.BeginValue();
    }

    private void EndEvent()
    {
        Unsent.EndValue();
        Write("\n\n");
    }

    private void Write(string text) => Encoding.UTF8.GetBytes(text, Unsent);
}
