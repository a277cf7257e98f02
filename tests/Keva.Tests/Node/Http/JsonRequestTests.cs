using System.Text;
using Keva.Node.Gateway;
using Keva.Node.Http.Requests;

namespace Keva.Tests.Node.Http;

public sealed class JsonRequestTests
{
    [Theory]
    [InlineData("""{"?":"x"}""")]
    [InlineData("""{"text":"?"}""")]
    [InlineData("""{"object":{"?":"x"}}""")]
    [InlineData("""{"object":{"text":"?"}}""")]
    [InlineData("""{"map":{"?":"x"}}""")]
    [InlineData("""{"map":{"a":"?"}}""")]
    public void Invalid_Unicode_in_any_property_name_or_string_is_refused(string body)
    {
        foreach (var broken in (string[])["\u00ff", "\u00c3", @"\ud800"])
        {
            var bytes = Encoding.Latin1.GetBytes(body.Replace("?", broken, StringComparison.Ordinal));
            var request = JsonRequest.Parse(bytes, new JsonBodyRules(MaxBytes: 100));

            request.Text("text");
            request.Object("object")?.Text("text");
            request.Map("map");

            Assert.Equal(KevaError.BadRequest, request.Failure?.Error);
        }
    }
}
