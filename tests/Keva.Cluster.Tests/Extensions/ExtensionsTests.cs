using System.Globalization;
using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Microsoft.AspNetCore.DataProtection;
using Xunit.Sdk;

namespace Keva.Cluster.Tests.Extensions;

/// <summary>Two applications share one cluster through the standard .NET interfaces.</summary>
public sealed class ExtensionsTests(ExtensionsTests.Fixture fixture) : IClassFixture<ExtensionsTests.Fixture>
{
    private NodeUnderTest[] Nodes => fixture.Cluster.Nodes;

    [Fact]
    public async Task Two_applications_share_cache_entries()
    {
        using var first = new ApplicationUnderTest(Nodes[0]);
        using var second = new ApplicationUnderTest(Nodes[1]);
        var weather = new Weather("Vienna", 21);
        await first.Cache.SetAsync("weather", weather);
        Assert.Equal(
            weather,
            await second.Cache.GetOrCreateAsync<Weather>("weather", _ => throw new InvalidOperationException("It is made already.")));

        await second.Cache.RemoveAsync("weather");
        using var third = new ApplicationUnderTest(Nodes[2]);
        Assert.Equal(22, (await third.Cache.GetOrCreateAsync("weather", _ => ValueTask.FromResult(weather with { Degrees = 22 }))).Degrees);
    }

    [Fact]
    public async Task Applications_that_start_together_share_their_data_protection_keys()
    {
        using var first = new ApplicationUnderTest(Nodes[0]);
        using var second = new ApplicationUnderTest(Nodes[1]);
        ApplicationUnderTest[] applications = [first, second];
        var texts = await Task.WhenAll(
            applications.Select((application, i) => Task.Run(() => application.Protector.Protect($"cookie {i}"))));

        Assert.All(applications, application => Assert.Equal(["cookie 0", "cookie 1"], texts.Select(application.Protector.Unprotect)));
        using var later = new ApplicationUnderTest(Nodes[2]);
        Assert.Equal(["cookie 0", "cookie 1"], texts.Select(later.Protector.Unprotect));
    }

    [Fact]
    public async Task Configuration_reloading_and_caching_keep_working_after_a_node_dies()
    {
        await using var client = new KevaClient(Nodes[1].Url);
        await client.SetAsync("app/Feature/Limit", "1");
        using var application = new ApplicationUnderTest(Nodes);
        Assert.Equal(1, application.Feature.Limit);
        await client.SetAsync("app/Feature/Limit", "2");
        await Eventually.BecomesTrueAsync(() => application.Feature.Limit == 2, "the application has the new setting");
        await application.Cache.SetAsync("report", 17);

        await Nodes[0].KillAsync();
        await client.SetAsync("app/Feature/Limit", "3");
        await Eventually.BecomesTrueAsync(
            () => application.Feature.Limit == 3, "the application has the setting that changed without its node");
        for (var i = 0; i < 10; i++)
        {
            // Read through a new application, which has none of the values in its local cache.
            var name = i.ToString(CultureInfo.InvariantCulture);
            await application.Cache.SetAsync(name, i);
            using var other = new ApplicationUnderTest(Nodes);
            Assert.Equal(i, await other.Cache.GetOrCreateAsync(name, _ => ValueTask.FromResult(-1)));
            Assert.Equal(17, await other.Cache.GetOrCreateAsync("report", _ => ValueTask.FromResult(-1)));
        }

        Nodes[0].Start();
        await Nodes[0].WaitUntilReadyAsync();
    }

    public sealed class Fixture(IMessageSink sink) : IAsyncLifetime
    {
        internal ClusterUnderTest Cluster { get; private set; } = null!;

        public async ValueTask InitializeAsync() => Cluster = await ClusterUnderTest.StartAsync(new SinkOutput(sink));

        public async ValueTask DisposeAsync() => await Cluster.DisposeAsync();
    }

    private sealed record Weather(string City, int Degrees);
}
