using System.Xml.Linq;
using Keva.Client;
using Keva.Extensions;
using Keva.Extensions.Caching;
using Keva.Extensions.DataProtection;
using Keva.Tests.Node.Services.Access;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Configuration;

namespace Keva.Tests.Extensions;

/// <summary>Checks the token rights that docs/applications/CONNECTING.md lists for an application.</summary>
public sealed class ApplicationRightsTests(GuardedNode node) : IClassFixture<GuardedNode>
{
    private string Url => node.Alone.Node.Addresses[0].ToString();

    [Fact]
    public async Task The_application_extensions_need_rights_only_on_their_own_prefixes()
    {
        await using var admin = new KevaClient(new KevaClientOptions { Addresses = Url, Token = node.SecretOf("admin") });
        await admin.SetAsync("app/a", "1");
        var token = await admin.Operations.CreateTokenAsync("shop", ["write:cache/*", "read:app/*", "write:data-protection/*"]);
        await using var client = new KevaClient(new KevaClientOptions { Addresses = Url, Token = token });

        var cache = new KevaCache(client, new KevaCacheOptions { Timeout = TimeSpan.FromSeconds(30) }, TimeProvider.System);
        await cache.SetAsync("a", [1], new DistributedCacheEntryOptions().SetSlidingExpiration(TimeSpan.FromMilliseconds(1)));
        await cache.RefreshAsync("a");
        await cache.RemoveAsync("a");

        new KevaXmlRepository(client, "data-protection/").StoreElement(new XElement("key"), "key-1");
        Assert.Single(new KevaXmlRepository(client, "data-protection/").GetAllElements());

        using var configuration = (ConfigurationRoot)new ConfigurationBuilder()
            .AddInMemoryCollection([new("ConnectionStrings:keva", Url), new("Keva:Token", token)])
            .AddKeva("app/")
            .Build();
        Assert.Equal("1", configuration["a"]);
    }
}
