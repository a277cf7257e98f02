using Keva.Tests.Queues;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;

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

    private async Task<string> GreetAsync(Action<IWebHostBuilder> configure)
    {
        await shared.Node.Client.SetAsync("app/Greeting", "Hello.");
        await using var factory = new WebApplicationFactory<WebApplicationFactoryTests>();
        using var http = factory.WithWebHostBuilder(web => configure(web.UseContentRoot(AppContext.BaseDirectory))).CreateClient();
        return await http.GetStringAsync("/");
    }
}
