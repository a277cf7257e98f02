using Keva.Cluster.Tests.Harness;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;

namespace Keva.Cluster.Tests.Promises.Fronts;

/// <summary>.NET's distributed cache, whose entries have the names of their keys here.</summary>
internal sealed class CacheFront(NodeUnderTest node, string? token) : Front(node)
{
    private readonly ServiceProvider services = new ServiceCollection()
        .AddKevaClient(options => (options.Addresses, options.Token) = (node.Url, token))
        .AddKevaCache(options => (options.InstanceName, options.Timeout) = (PromiseCluster.WidePrefix, Eventually.Deadline))
        .BuildServiceProvider();

    private IDistributedCache Cache => services.GetRequiredService<IDistributedCache>();

    public override Front With(string token) => new CacheFront(Node, token);

    public override Task SetAsync(string key, string value, TimeSpan? timeToLive = null) => Cache
        .SetStringAsync(NameOf(key), value, new DistributedCacheEntryOptions { AbsoluteExpirationRelativeToNow = timeToLive })
        .CheckedAsync();

    public override Task<string?> GetAsync(string key) => Cache.GetStringAsync(NameOf(key)).CheckedAsync();

    public override Task DeleteAsync(string key) => Cache.RemoveAsync(NameOf(key)).CheckedAsync();

    public override async ValueTask DisposeAsync()
    {
        await services.DisposeAsync();
        await base.DisposeAsync();
    }

    private static string NameOf(string key) => key[PromiseCluster.WidePrefix.Length..];
}
