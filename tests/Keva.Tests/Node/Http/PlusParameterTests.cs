using Keva.Node.Gateway;
using Keva.Node.Http.Requests;

namespace Keva.Tests.Node.Http;

public sealed class PlusParameterTests
{
    [Theory]
    [InlineData("GET", "/a+b?prefix=c++/", "/a+b?prefix=c%20%20/")]
    [InlineData("HEAD", "/a?prefix=plus=space+", "/a?prefix=plus=space%20")]
    [InlineData("GET", "/a?plus=space&prefix=+", "/a?prefix=%20")]
    [InlineData("DELETE", "/a+b", "/a+b")]
    [InlineData("DELETE", "/a+b?prefix=surplus%2B", "/a+b?prefix=surplus%2B")]
    [InlineData("DELETE", "/a+b?plus=space", "/a+b")]
    [InlineData("DELETE", "/a+b?prefix=c+d%2B&plus=space&delimiter=+", "/a+b?prefix=c%20d%2B&delimiter=%20")]
    [InlineData("POST", "http://host/a?plus=space&&force=true", "/a?force=true")]
    public void A_plus_is_a_space_in_the_query_and_stays_a_plus_in_the_path(string method, string sent, string expected)
    {
        var failure = PlusParameter.Apply(method, RequestTarget.Parse(sent), out var rewritten);

        Assert.Null(failure);
        Assert.Equal(expected, rewritten.PathAndQuery);
    }

    [Theory]
    [InlineData("DELETE", "/a?prefix=c+d/")]
    [InlineData("POST", "/a?surplus=space&prefix=+")]
    [InlineData("PUT", "/a?prefix=plus=space+")]
    [InlineData("PATCH", "/a?ttl=1+h")]
    public void A_write_with_an_unconfirmed_plus_is_refused(string method, string sent)
    {
        var failure = PlusParameter.Apply(method, RequestTarget.Parse(sent), out _);

        Assert.Equal(KevaError.BadRequest, failure?.Error);
        Assert.All(["%20", "%2B", "plus=space"], way => Assert.Contains(way, failure!.Message, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("/a?plus")]
    [InlineData("/a?plus=")]
    [InlineData("/a?plus=spaces")]
    [InlineData("/a?plus=space&plus=space")]
    public void Another_value_and_a_repetition_are_refused(string sent) =>
        Assert.Equal(KevaError.BadRequest, PlusParameter.Apply("GET", RequestTarget.Parse(sent), out _)?.Error);
}
