using System.Text;
using Keva.Node.Http.Routes.Keys;

namespace Keva.Tests.Node.Http;

public sealed class UnmarkedBatchTests
{
    private const string KeyOfClient = "0123456789ab4def8123456789abcdef.17";
    private const string Set = """{"cmd":"set","key":"a","val":"1"}""";
    private const string Get = """{"cmd":"get","key":"b"}""";

    [Theory]
    [InlineData($$"""{"then":[{{Set}},{{Set}}]}""", KeyOfClient, true)]
    [InlineData($$"""{"then":[{{Get}},{{Set}}]}""", KeyOfClient, true)]
    [InlineData($$"""{"then":[{{Set}},{{Set}}]}""", "0af7651916cd43dd0448eb211c80319c.1", false)]
    [InlineData($$"""{"then":[{{Set}},{{Set}}]}""", "0123456789ab4def8123456789abcdef.0", false)]
    [InlineData($$"""{"if":[],"then":[{{Set}},{{Set}}]}""", KeyOfClient, false)]
    [InlineData($$"""{"then":[{{Set}},{{Get}}]}""", KeyOfClient, false)]
    [InlineData($$"""{"then":[{{Set}},{"cmd":"delete","key":"b"}]}""", KeyOfClient, false)]
    [InlineData($$"""{"then":[{{Set}}],"if":[{"key":"b","revision":0}]}""", KeyOfClient, false)]
    [InlineData($$"""{"then":[{{Set}}],"else":[{{Set}}]}""", KeyOfClient, false)]
    public void Only_what_a_released_client_can_have_sent_counts_as_its_batch(string json, string idempotencyKey, bool isBatch)
    {
        var body = Encoding.UTF8.GetBytes(json);
        Assert.True(TransactionParser.TryParse(body, 100, 100, out var transaction, out var failure), failure?.Message);

        Assert.Equal(isBatch, UnmarkedBatch.Matches(body, transaction, Encoding.UTF8.GetBytes(idempotencyKey)));
    }
}
