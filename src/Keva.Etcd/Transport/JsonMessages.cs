using System.Buffers;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Keva.Etcd.Calls;
using Keva.Node.Base.Text;

namespace Keva.Etcd.Transport;

/// <summary>Reads and writes the messages of the JSON gateway.</summary>
internal static class JsonMessages
{
    private const int MaxTokens = 16 * RequestMapper.MaxMessages;
    private const int MaxQuotedLength = 200;

    private static readonly JsonFormatter Formatter = new(JsonFormatter.Settings.Default.WithPreserveProtoFieldNames(true));
    private static readonly JsonReaderOptions Options = new() { AllowMultipleValues = true };

    public static string Format(IMessage message) => Formatter.Format(message);

    /// <summary>Reads any number of objects that follow each other.</summary>
    /// <exception cref="RpcException">The body does not consist of such messages.</exception>
    public static List<T> Parse<T>(ReadOnlyMemory<byte> body)
        where T : IMessage<T>, new()
    {
        var text = body.Span.StartsWith(Encoding.UTF8.Preamble) ? body.Span[Encoding.UTF8.Preamble.Length..] : body.Span;
        try
        {
            CheckParts(text);
            var messages = new List<T>();
            for (var reader = new Utf8JsonReader(text, Options); reader.Read();)
            {
                using var document = JsonDocument.ParseValue(ref reader);
                var strict = new ArrayBufferWriter<byte>();
                using (var writer = new Utf8JsonWriter(strict))
                {
                    Copy(document.RootElement, new T().Descriptor, writer);
                }

                messages.Add(JsonParser.Default.Parse<T>(Encoding.UTF8.GetString(strict.WrittenSpan)));
            }

            return messages;
        }
        catch (Exception exception) when (exception is JsonException or IOException or InvalidOperationException or ArgumentException)
        {
            var problem = TextTruncation.Truncate(exception.Message, MaxQuotedLength);
            throw new RpcException(EtcdErrors.Invalid($"The body is not the JSON of this call: {problem}"));
        }
    }

    private static void CheckParts(ReadOnlySpan<byte> text)
    {
        var tokens = 0;
        var objects = 0;
        for (var reader = new Utf8JsonReader(text, Options); reader.Read();)
        {
            objects += reader.TokenType == JsonTokenType.StartObject ? 1 : 0;
            EtcdErrors.ThrowIf(++tokens > MaxTokens || objects > RequestMapper.MaxMessages, EtcdErrors.TooManyOperations);
        }
    }

    /// <summary>
    /// Protobuf's parser rounds long numbers, such as the ids of leases, unless they are in quotes. And if it ignores unknown properties,
    /// it also ignores a misspelt value of an enum. So this method quotes the numbers, and drops the unknown properties itself.
    /// </summary>
    private static void Copy(JsonElement value, MessageDescriptor type, Utf8JsonWriter writer)
    {
        writer.WriteStartObject();
        foreach (var property in value.EnumerateObject())
        {
            if (type.Fields.InDeclarationOrder().FirstOrDefault(one => property.NameEquals(one.Name) || property.NameEquals(one.JsonName))
                is { } field)
            {
                writer.WritePropertyName(field.Name);
                Copy(property.Value, field, writer);
            }
        }

        writer.WriteEndObject();
    }

    private static void Copy(JsonElement value, FieldDescriptor field, Utf8JsonWriter writer)
    {
        switch (value.ValueKind, field.FieldType)
        {
            case (JsonValueKind.Array, _):
                writer.WriteStartArray();
                foreach (var item in value.EnumerateArray())
                {
                    Copy(item, field, writer);
                }

                writer.WriteEndArray();
                break;
            case (JsonValueKind.Object, FieldType.Message):
                Copy(value, field.MessageType, writer);
                break;
            case (JsonValueKind.Number, FieldType.Int64):
                writer.WriteStringValue(value.GetRawText());
                break;
            default:
                writer.WriteRawValue(value.GetRawText(), skipInputValidation: true);
                break;
        }
    }
}
