using System.Text;
using Keva.Client.Requests;

namespace Keva.Tests.Client;

public sealed class ErrorFieldTests
{
    [Theory]
    [InlineData("""{"code":"not_found","error":"Other words.","reason":"revoked"}""", "revoked", null)]
    [InlineData("""{"code":"not_found","error":"An operator has revoked the session."}""", null, null)]
    [InlineData("""{"code":"change_under_way","error":"Other. Words.","progress":"2 left"}""", null, "2 left")]
    [InlineData("<p>The proxy's certificate is revoked.</p>", null, null)]
    public void The_client_reads_the_fields_of_an_error_and_never_its_words(string body, string? reason, string? progress)
    {
        var error = Refusal.Read(400, Encoding.UTF8.GetBytes(body)).ToException();

        Assert.Equal((reason, progress), (error.Reason, error.Progress));
    }
}
