using System.Text.Json;
using System.Text.Json.Serialization;

namespace Keva.Api;

/// <summary>
/// The leader that a member of a space reports. In JSON, <c>"leader":null</c> says that the space has no leader, and a missing property
/// says that no member has answered. A plain string could not express both.
/// </summary>
[JsonConverter(typeof(Converter))]
internal sealed record ReportedLeader(string? Name)
{
    internal sealed class Converter : JsonConverter<ReportedLeader>
    {
        public override bool HandleNull => true;

        public override ReportedLeader Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            new(reader.GetString());

        public override void Write(Utf8JsonWriter writer, ReportedLeader value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.Name);
    }
}
