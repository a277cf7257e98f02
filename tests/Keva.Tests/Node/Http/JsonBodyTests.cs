using System.Text;
using System.Text.Json;
using Keva.Node.Http.Answers;

namespace Keva.Tests.Node.Http;

public sealed class JsonBodyTests
{
    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public void Any_value_survives_a_JSON_round_trip_with_any_chunk_size(int seed, bool isOfStream)
    {
        var random = new Random(seed);
        string[] characters = ["a", "\"", "\\", "\n", "\u0001", "é", "鍵", "🔑"];
        var values = Enumerable.Range(0, 60).Select(_ => random.Next(1 << random.Next(1, 17))).Select(length => random.Next(3) == 0
            ? [0xff, .. random.GetItems<byte>([0, 1, 200], length)]
            : Encoding.UTF8.GetBytes(string.Concat(random.GetItems(characters, length)))).ToList();
        var body = new JsonBody { IsStreaming = isOfStream };
        var json = body.BeginValue();
        json.WriteStartArray();
        foreach (var value in values)
        {
            json.WriteStartObject();
            body.WriteStoredValue(value);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        body.EndValue();

        var sent = Send(body.ToSegments(), random);

        Assert.Equal(body.ToSegments().Sum(part => part.EncodedLength()), sent.Length);
        Assert.Equal(
            values,
            JsonElement.Parse(sent).EnumerateArray().Select(one => one.TryGetProperty("val", out var text)
                ? Encoding.UTF8.GetBytes(text.GetString()!)
                : one.GetProperty("val64").GetBytesFromBase64()));
    }

    [Fact]
    public void A_key_that_is_not_UTF8_also_appears_in_base64()
    {
        var body = new JsonBody();
        var json = body.BeginValue();
        json.WriteStartObject();
        body.WriteKey("key"u8, new byte[] { (byte)'a', 0xff });
        body.WriteKey("next"u8, "b"u8.ToArray());
        json.WriteEndObject();
        body.EndValue();

        var sent = JsonElement.Parse(body.Whole!.Value.Span);

        Assert.Equal(["key=a\ufffd", "key64=Yf8=", "next=b"], sent.EnumerateObject().Select(one => $"{one.Name}={one.Value}"));
    }

    private static byte[] Send(List<BodySegment> parts, Random random)
    {
        using var sent = new MemoryStream();
        foreach (var part in parts)
        {
            for (var rest = part; !rest.Bytes.IsEmpty;)
            {
                var slice = new byte[random.Next(BodySegment.MinBufferBytes, 500)];
                rest = rest.Encode(slice, out var written);
                sent.Write(slice, 0, written);
            }
        }

        return sent.ToArray();
    }
}
