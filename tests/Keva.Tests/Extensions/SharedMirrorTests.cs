using Keva.Client;
using Keva.Tests.Node.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Primitives;

namespace Keva.Tests.Extensions;

/// <summary>The mirrors that <c>AddKevaMirror</c> adds to an application.</summary>
public sealed class SharedMirrorTests : IAsyncLifetime
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1);

    private readonly HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
    private TestGateway gateway = null!;

    public async ValueTask InitializeAsync()
    {
        gateway = await TestGateway.StartAsync();
        builder.Services.AddKevaClient(gateway.Server.Addresses[0].ToString());
        await gateway.SendAsync("PUT", "/v1/storage/key/prices/tea", body: "2");
    }

    public async ValueTask DisposeAsync() => await gateway.DisposeAsync();

    [Fact]
    public async Task A_service_that_was_added_before_the_mirror_starts_with_the_first_snapshot()
    {
        builder.Services.AddSingleton<PriceReader>().AddHostedService(provider => provider.GetRequiredService<PriceReader>());
        builder.Services.AddKevaMirror("prices/").AddKevaMirror("prices/");
        using var host = builder.Build();

        await host.StartAsync();

        Assert.Equal("2", host.Services.GetRequiredService<PriceReader>().PriceAtStart);
        var mirror = host.Services.GetRequiredService<IKevaMirror>();
        Assert.Same(mirror, host.Services.GetRequiredKeyedService<IKevaMirror>("prices/"));
        var revision = await host.Services.GetRequiredService<IKevaClient>().SetAsync("prices/tea", "3");
        Assert.Equal("3", (await mirror.WaitForRevisionAsync(revision).WaitAsync(Deadline)).Get("prices/tea")?.Text);
    }

    [Fact]
    public async Task The_factory_returns_while_no_node_answers_and_the_mirror_shows_no_empty_snapshot()
    {
        var answering = new TaskCompletionSource();
        gateway.Service.Before = () => answering.Task;
        await using var services = builder.Services.AddKevaMirror("prices/").BuildServiceProvider();

        var mirror = services.GetRequiredService<IKevaMirror>();
        var seen = new TaskCompletionSource<string?>();
        using var following = ChangeToken.OnChange(mirror.GetChangeToken, () => seen.TrySetResult(mirror.Snapshot.Get("prices/tea")?.Text));

        Assert.Throws<InvalidOperationException>(() => mirror.Snapshot);
        answering.SetResult();
        Assert.Equal(1, (await mirror.WaitForRevisionAsync(0).WaitAsync(Deadline)).Count);
        Assert.Equal("2", await seen.Task.WaitAsync(Deadline));
    }

    [Fact]
    public async Task The_application_does_not_start_if_the_keys_cannot_be_read()
    {
        builder.Services.AddKevaMirror("prices/", new KevaMirrorOptions { MaxBytes = 1 });
        using var host = builder.Build();

        var error = await Assert.ThrowsAsync<KevaException>(() => host.StartAsync());

        Assert.Equal(KevaMirror.TooLarge, error.Code);
        Assert.Same(error, host.Services.GetRequiredService<IKevaMirror>().Error);
    }

    [Fact]
    public async Task With_several_mirrors_a_service_must_name_the_prefix()
    {
        builder.Services.AddKeyedKevaClient("other", options => options.Addresses = gateway.Server.Addresses[0].ToString());
        builder.Services.AddKevaMirror("prices/").AddKevaMirror("flags/", clientName: "other");
        Assert.Throws<InvalidOperationException>(() => builder.Services.AddKevaMirror("flags/"));
        using var host = builder.Build();

        await host.StartAsync();

        Assert.Equal(1, host.Services.GetRequiredKeyedService<IKevaMirror>("prices/").Snapshot.Count);
        Assert.Equal(0, host.Services.GetRequiredKeyedService<IKevaMirror>("flags/").Snapshot.Count);
        var error = Assert.Throws<InvalidOperationException>(host.Services.GetRequiredService<IKevaMirror>);
        Assert.Contains("FromKeyedServices", error.Message, StringComparison.Ordinal);
    }

    private sealed class PriceReader(IKevaMirror prices) : IHostedService
    {
        public string? PriceAtStart { get; private set; }

        public Task StartAsync(CancellationToken cancellationToken)
        {
            PriceAtStart = prices.Snapshot.Get("prices/tea")?.Text;
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
