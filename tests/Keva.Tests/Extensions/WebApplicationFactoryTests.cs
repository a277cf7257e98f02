using Keva.Testing;
using Keva.Tests.Queues;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Keva.Tests.Extensions;

/// <summary>An application with settings and a service registration, as its own tests start it.</summary>
public sealed class WebApplicationFactoryTests(InProcessNode shared) : IClassFixture<InProcessNode>
{
    private const string Address = "ConnectionStrings:keva";

    [Fact]
    public async Task An_application_on_a_test_server_starts_and_registers_nothing()
    {
        Assert.Equal("Hello.", await GreetAsync(web => web.UseSetting(Address, shared.Node.Address)));
        Assert.Empty(await shared.Node.Client.ListAsync("services/").ToListAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Settings_come_from_the_node_that_the_test_adds_to_the_configuration(bool ownAddressAnswers)
    {
        await using var other = ownAddressAnswers ? await KevaTestNode.StartAsync() : null;

        var greeting = await GreetAsync(web => web
            .UseSetting(Address, other?.Address ?? UnusedAddress())
            .ConfigureAppConfiguration(configuration => configuration.AddInMemoryCollection([new(Address, shared.Node.Address)])));

        Assert.Equal("Hello.", greeting);
    }

    [Fact]
    public async Task Required_settings_still_stop_an_application_without_a_node()
    {
        var error = await Assert.ThrowsAsync<InvalidOperationException>(
            () => GreetAsync(web => web.UseSetting(Address, UnusedAddress()).UseSetting("LoadTimeout", "00:00:00.4")));

        Assert.Contains("'app/'", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Invalid_JSON_still_stops_an_application()
    {
        await using var node = await KevaTestNode.StartAsync();
        await node.Client.SetAsync("app/Mail", "{");

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => GreetAsync(web => web.UseSetting(Address, node.Address)));

        Assert.Contains("'app/Mail'", error.Message, StringComparison.Ordinal);
    }

    private static string UnusedAddress() => $"http://127.0.0.1:{FreePorts.Next()}";

    private async Task<string> GreetAsync(Action<IWebHostBuilder> configure)
    {
        await shared.Node.Client.SetAsync("app/Greeting", "Hello.");
        await using var factory = new WatchingFactory();
        using var http = factory.WithWebHostBuilder(web => configure(web.UseContentRoot(AppContext.BaseDirectory))).CreateClient();
        return await http.GetStringAsync("/");
    }

    /// <summary>
    /// Holds the application's start until the factory watches it. The application runs on its own thread. If it failed any sooner, the
    /// factory would report the disposed services instead of the cause.
    /// </summary>
    private sealed class WatchingFactory : WebApplicationFactory<Greeter.Program>
    {
        protected override IHost CreateHost(IHostBuilder builder)
        {
            var lifetime = new HeldLifetime();
            var host = builder.ConfigureServices(services => services.AddSingleton<IHostLifetime>(lifetime)).Build();
            var started = host.StartAsync();
            lifetime.Release();
            started.GetAwaiter().GetResult();
            return host;
        }
    }

    private sealed class HeldLifetime : IHostLifetime
    {
        private readonly TaskCompletionSource released = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Release() => released.SetResult();

        public Task WaitForStartAsync(CancellationToken cancellationToken) => released.Task.WaitAsync(cancellationToken);

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
