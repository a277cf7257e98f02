using System.Collections.Frozen;
using System.Net;
using Keva.Node.Gateway;
using Keva.Node.Security;
using Keva.Node.Services.Access;
using Keva.Tests.Node.Security.Admission;

namespace Keva.Tests.Node.Services.Access;

public sealed class ClientAdmissionTests
{
    private static readonly IPAddress Stranger = IPAddress.Parse("192.0.2.7");

    private static readonly Tokens NoTokens =
        new(AreRequired: false, FrozenDictionary<string, AccessToken>.Empty, Anonymous: null, MarkRevision: 0) { AreConfirmed = true };

    private readonly TestAdmission node = new();

    [Fact]
    public async Task Without_tokens_a_stranger_learns_its_address_and_the_ways_in()
    {
        var refusal = await With(NoTokens).CheckAsync(Stranger, "10.0.0.1");

        Assert.Equal(KevaError.Forbidden, refusal?.Error);
        Assert.Matches("--allow 192.0.2.7.*tokens", refusal?.Message);
        Assert.Equal([Stranger], node.Addresses.Refused);
    }

    [Fact]
    public async Task With_tokens_every_address_and_every_name_may_try() =>
        Assert.Null(await With(NoTokens with { AreRequired = true }).CheckAsync(Stranger, "evil.example"));

    [Fact]
    public async Task A_node_that_does_not_know_the_tokens_yet_sends_a_stranger_to_another_node() =>
        Assert.Equal(KevaError.NotReady, (await With(NoTokens with { AreConfirmed = false }).CheckAsync(Stranger, "10.0.0.1"))?.Error);

    [Theory]
    [InlineData("10.0.0.1", true)]
    [InlineData("[::1]", true)]
    [InlineData("LocalHost", true)]
    [InlineData("db1.", true)]
    [InlineData("", true)]
    [InlineData("evil.example", false)]
    [InlineData("db1.evil.example", false)]
    [InlineData("localhost.evil.example", false)]
    [InlineData("127.0.0.1.evil.example", false)]
    public async Task Without_tokens_a_request_must_name_an_address_or_an_own_name(string host, bool isAdmitted)
    {
        var refusal = await With(NoTokens).CheckAsync(IPAddress.Loopback, host);

        Assert.Equal(isAdmitted, refusal is null);
        Assert.Equal(!isAdmitted, refusal?.Message.Contains("http.hosts", StringComparison.Ordinal) == true);
    }

    private ClientAdmission With(Tokens tokens) => new("db1", node.Addresses, () => tokens, host => host == "db1");
}
