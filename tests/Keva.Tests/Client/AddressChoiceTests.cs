using System.IO.Pipelines;
using System.Net;
using Keva.Client;

namespace Keva.Tests.Client;

/// <summary>Which addresses get the client's calls.</summary>
public sealed class AddressChoiceTests : IDisposable
{
    private readonly FakeNetwork network = new() { Clusters = { ["given"] = "ours", ["member"] = "ours" } };

    public void Dispose() => network.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Another_cluster_at_the_address_of_a_member_gets_no_call(bool wasOurs) => Task.Run(async () =>
    {
        await using var keva = network.CreateClient();
        await WriteAsync(keva);
        network.Clusters["given"] = null;
        if (wasOurs)
        {
            Assert.Equal("member", await WriteAsync(keva));
        }

        network.Clusters["member"] = "theirs";
        network.Served.Clear();

        Assert.Equal(KevaException.NoAnswer, (await Assert.ThrowsAsync<KevaException>(() => WriteAsync(keva))).Code);
        Assert.Empty(network.Served);
    });

    [Fact]
    public Task After_a_restore_the_client_returns_to_its_given_address_and_shuns_the_old_cluster() => Task.Run(async () =>
    {
        await using var keva = await FailOverAsync();

        network.Clusters["given"] = "restored";
        network.Time.Advance(TimeSpan.FromSeconds(3));

        Assert.Equal("given", await WriteAsync(keva));
        network.Clusters["given"] = null;
        await Assert.ThrowsAsync<KevaException>(() => WriteAsync(keva));
        network.Clusters["member"] = "restored";
        Assert.Equal("member", await WriteAsync(keva));
    });

    [Fact]
    public Task A_watch_follows_the_client_back_to_its_given_address() => Task.Run(async () =>
    {
        await using var keva = await FailOverAsync();
        network.Answer = (request, _) => Task.FromResult(FakeNodeHandler.Node(request.RequestUri!.Host == "member"
            ? new StreamContent(new Pipe().Reader.AsStream())
            : new StringContent("id: 4\nevent: delete\ndata: {\"key\":\"b\",\"revision\":4}\n\n")));
        var change = keva.WatchAsync().FirstAsync().AsTask();

        network.Clusters["given"] = "ours";

        Assert.Equal("b", (await network.WithinAsync(4, change)).Key);
    });

    [Theory]
    [InlineData("https://given:3800", true)]
    [InlineData("http://given:3800", false)]
    public Task A_member_gets_nothing_if_it_lacks_HTTPS_or_discovery_is_off(string address, bool discovers) => Task.Run(async () =>
    {
        await using var keva = network.CreateClient(address, discovers: discovers);
        await WriteAsync(keva);
        network.Clusters["given"] = null;

        await Assert.ThrowsAsync<KevaException>(() => WriteAsync(keva));

        Assert.All(network.Requests, request => Assert.Equal(address, request.RequestUri!.GetLeftPart(UriPartial.Authority)));
    });

    [Fact]
    public Task A_new_client_passes_the_frozen_first_address_of_a_name() => Task.Run(async () =>
    {
        (network.Addresses, network.Clusters["127.0.0.2"]) = (["127.0.0.1", "127.0.0.2"], "ours");
        await using var keva = network.CreateClient(seconds: 1);

        Assert.Equal("127.0.0.2", await WriteAsync(keva));
        Assert.All(network.Requests, request => Assert.Equal("given:3800", request.Headers.Host));
    });

    [Theory]
    [InlineData(null)]
    [InlineData("theirs")]
    public Task The_client_follows_a_name_to_its_new_address(string? clusterAtOldAddress) => Task.Run(async () =>
    {
        (network.Addresses, network.Clusters["127.0.0.1"], network.Clusters["127.0.0.2"]) = (["127.0.0.1"], "ours", "ours");
        await using var keva = network.CreateClient(discovers: false);
        await WriteAsync(keva);

        (network.Addresses, network.Clusters["127.0.0.1"]) = (["127.0.0.2"], clusterAtOldAddress);

        Assert.Equal("127.0.0.2", await WriteAsync(keva));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Behind_a_balancer_a_quick_read_survives_two_bad_nodes_and_spends_no_time_on_members(bool areFrozen) => Task.Run(async () =>
    {
        network.Members = ["hidden1", "hidden2", "hidden3"];
        await using var keva = network.CreateClient(seconds: 1);
        await WriteAsync(keva);
        var count = 0;
        network.Answer = (_, cancellation) => ++count switch
        {
            > 2 => FakeNetwork.SucceedAsync(),
            _ when areFrozen => FakeNetwork.HangAsync(cancellation),
            _ => Task.FromResult(FakeNodeHandler.Refusal(HttpStatusCode.ServiceUnavailable, "joining")),
        };

        Assert.NotNull(await network.WithinAsync(0.3, keva.GetAsync("a")));
    });

    [Fact]
    public Task After_a_long_outage_only_the_poll_of_the_members_has_a_timer() => Task.Run(async () =>
    {
        await using var keva = await FailOverAsync();
        network.Clusters["member"] = null;
        for (var i = 0; i < 20; i++)
        {
            await Assert.ThrowsAsync<KevaException>(() => WriteAsync(keva));
        }

        network.Clusters["given"] = "ours";
        await WriteAsync(keva);

        Assert.Equal(1, network.Time.Waiting);
    });

    private async Task<KevaClient> FailOverAsync()
    {
        var keva = network.CreateClient();
        await WriteAsync(keva);
        network.Clusters["given"] = null;
        Assert.Equal("member", await WriteAsync(keva));
        return keva;
    }

    /// <summary>Returns the host that has served the write.</summary>
    private async Task<string> WriteAsync(KevaClient keva)
    {
        await network.WithinAsync(15, keva.SetAsync("a", "1"));
        return network.Served.Last();
    }
}
