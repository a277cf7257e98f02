namespace Keva.Tests.Node.Http;

public sealed class ClusterGuardTests
{
    [Theory]
    [InlineData("00000000000000bb", 421, "wrong_cluster")]
    [InlineData(null, 503, "joining")]
    public async Task Only_the_expected_cluster_executes_a_request(string? otherId, int status, string code)
    {
        const string Expected = "Keva-Expected-Cluster: 00000000000000aa\r\n";
        await using var gateway = await TestGateway.StartAsync();
        await gateway.SendAsync("PUT", "/v1/storage/key/a", Expected, "1");
        gateway.Service.View = gateway.Service.View with { ClusterId = otherId };

        var refused = await gateway.SendAsync("PUT", "/v1/storage/key/a", Expected, "2");

        Assert.Equal((status, code), (refused.Status, refused.Error.Code));
        Assert.Equal("1"u8.ToArray(), gateway.Service["a"]);
    }
}
