using System.Text;
using Keva.Client.Requests;

namespace Keva.Tests.Client;

public sealed class ErrorFieldTests
{
    [Theory]
    [InlineData("""{"code":"not_found","error":"Other words.","reason":"revoked"}""", "revoked", null)]
    [InlineData("""{"code":"not_found","error":"An operator has revoked the session."}""", "revoked", null)]
    [InlineData("""{"code":"not_found","error":"There is no key 'revoked'."}""", null, null)]
    [InlineData("""{"code":"bad_request","error":"'a' and 'b' are not together, so"}""", "not_together", null)]
    [InlineData("""{"code":"forbidden","error":"The token has no right 'write:we are not together'."}""", null, null)]
    [InlineData("""{"code":"change_under_way","error":"Other. Words.","progress":"2 left"}""", null, "2 left")]
    [InlineData("""{"code":"change_under_way","error":"2 left. Repeat the request."}""", null, "2 left")]
    [InlineData("<p>The proxy's certificate is revoked.</p>", null, null)]
    public void The_client_reads_fields_and_else_the_words_of_older_nodes(string body, string? reason, string? progress)
    {
        var error = Refusal.Read(400, Encoding.UTF8.GetBytes(body)).ToException();

        Assert.Equal((reason, progress), (error.Reason, error.Progress));
    }
}
