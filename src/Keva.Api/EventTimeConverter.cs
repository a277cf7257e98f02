using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Keva.Api;

/// <summary>Writes a time in UTC with exactly three decimals, so that the times of events line up and can be sorted as text.</summary>
internal sealed class EventTimeConverter : JsonConverter<DateTimeOffset>
{
    public static string TextOf(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    public override DateTimeOffset Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.GetDateTimeOffset();

    public override void Write(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options) =>
        writer.WriteStringValue(TextOf(value));
}
