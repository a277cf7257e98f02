using Keva.Node.Fronts.Http.Requests;
using Keva.Node.Gateway;
using Keva.Node.Gateway.Http;

namespace Keva.Tests.Node.Fronts.Http;

public sealed class PlusParameterTests
{
    [Theory]
    [InlineData("/a+b?prefix=c++/", "/a+b?prefix=c++/")]
    [InlineData("/a?prefix=plus=space+", "/a?prefix=plus=space+")]
    [InlineData("/a?surplus=space&prefix=+", "/a?surplus=space&prefix=+")]
    [InlineData("/a+b?plus=space", "/a+b")]
    [InlineData("/a+b?prefix=c+d%2B&plus=space&delimiter=+", "/a+b?prefix=c%20d%2B&delimiter=%20")]
    [InlineData("http://host/a?plus=space&&force=true", "/a?force=true")]
    public void A_plus_becomes_a_space_only_in_a_query_that_asks_for_it(string sent, string expected)
    {
        var failure = PlusParameter.Apply(RequestTarget.Parse(sent), out var rewritten);

        Assert.Null(failure);
        Assert.Equal(expected, rewritten.PathAndQuery);
    }

    [Theory]
    [InlineData("/a?plus")]
    [InlineData("/a?plus=")]
    [InlineData("/a?plus=spaces")]
    [InlineData("/a?plus=space&plus=space")]
    public void Another_value_and_a_repetition_are_refused(string sent) =>
        Assert.Equal(KevaError.BadRequest, PlusParameter.Apply(RequestTarget.Parse(sent), out _)?.Error);

    [Fact]
    public async Task A_stale_list_notices_an_ambiguous_plus_without_a_leader()
    {
        await using var gateway = await TestGateway.StartAsync();
        await gateway.SendAsync("PUT", "/v1/storage/key/a%20b", body: "1");
        gateway.Service.HasMajority = false;

        Assert.Equal(400, (await gateway.SendAsync("GET", "/v1/storage/keys?prefix=a+&consistency=stale")).Status);
        Assert.Equal(200, (await gateway.SendAsync("GET", "/v1/storage/keys?prefix=c++/&consistency=stale")).Status);
    }
}
