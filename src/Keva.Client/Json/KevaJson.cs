using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Keva.Client.Json;

/// <summary>Reads and writes the JSON messages between client and nodes, without reflection.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault)]
[JsonSerializable(typeof(RevisionMessage))]
[JsonSerializable(typeof(DeletedMessage))]
[JsonSerializable(typeof(KeyMessage))]
[JsonSerializable(typeof(PageMessage))]
[JsonSerializable(typeof(TransactionMessage))]
[JsonSerializable(typeof(TransactedMessage))]
[JsonSerializable(typeof(NewSessionMessage))]
[JsonSerializable(typeof(SessionMessage))]
[JsonSerializable(typeof(LockMessage))]
[JsonSerializable(typeof(FenceMessage))]
[JsonSerializable(typeof(HistoryMessage))]
internal sealed partial class KevaJson : JsonSerializerContext
{
    private const int MaxIdleBytes = 16 * 1024;

    // Request bodies are not HTML, so text needs no HTML escapes.
    private static readonly JsonWriterOptions WriterOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    // A writer asks for 4 KiB even for a short transaction, so each thread keeps its buffer.
    [ThreadStatic]
    private static (ArrayBufferWriter<byte> Buffer, Utf8JsonWriter Writer)? idle;

    /// <summary>For the batches of reads and writes, whose JSON is written by hand.</summary>
    public static JsonWriterOptions BatchOptions { get; } = WriterOptions with { SkipValidation = true };

    public static byte[] Write<T>(T message, JsonTypeInfo<T> type)
    {
        var (buffer, writer) = idle ?? (new ArrayBufferWriter<byte>(), new Utf8JsonWriter(Stream.Null, WriterOptions));
        idle = null;
        buffer.ResetWrittenCount();
        writer.Reset(buffer);
        JsonSerializer.Serialize(writer, message, type);
        idle = buffer.Capacity <= MaxIdleBytes ? (buffer, writer) : null;
        return buffer.WrittenSpan.ToArray();
    }

    /// <exception cref="KevaException">The JSON does not have the form that a node writes.</exception>
    public static T Read<T>(ReadOnlySpan<byte> json, JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(json, type) ?? throw NotReadable(null);
        }
        catch (JsonException exception)
        {
            throw NotReadable(exception);
        }
    }

    public static KevaException NotReadable(Exception? exception) =>
        new(KevaException.NoAnswer, "The node's answer cannot be read. A proxy may have changed it.", exception);
}
