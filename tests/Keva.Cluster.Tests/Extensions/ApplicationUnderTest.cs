using Keva.Cluster.Tests.Harness;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Keva.Cluster.Tests.Extensions;

/// <summary>An application in .NET that has its cache, its settings and its data protection keys in a cluster.</summary>
internal sealed class ApplicationUnderTest : IDisposable
{
    private readonly IHost host;

    /// <summary>More than a busy machine needs. With its default timeout, the cache would treat a slow answer as a miss.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    /// <param name="nodes">The nodes that the application knows, starting with the node to ask first.</param>
    public ApplicationUnderTest(params NodeUnderTest[] nodes)
        : this(nodes, MaxWait)
    {
    }

    /// <param name="nodes">The nodes that the application knows, starting with the node to ask first.</param>
    /// <param name="cacheTimeout">How long a call of its cache may take.</param>
    public ApplicationUnderTest(NodeUnderTest[] nodes, TimeSpan cacheTimeout)
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Configuration.AddInMemoryCollection([new("ConnectionStrings:keva", string.Join(',', nodes.Select(node => node.Url)))]);
        builder.Configuration.AddKeva("app/");
        builder.Services.AddKevaClient();
        builder.Services.AddKevaCache(options => options.Timeout = cacheTimeout);
        builder.Services.AddHybridCache();
        builder.Services.AddDataProtection().SetApplicationName("shop").PersistKeysToKeva();
        builder.Services.Configure<Feature>(builder.Configuration.GetSection("Feature"));
        host = builder.Build();
    }

    public HybridCache Cache => host.Services.GetRequiredService<HybridCache>();

    public IDataProtector Protector => host.Services.GetRequiredService<IDataProtectionProvider>().CreateProtector("cookies");

    public Feature Feature => host.Services.GetRequiredService<IOptionsMonitor<Feature>>().CurrentValue;

    public void Dispose() => host.Dispose();
}

/// <summary>Options of the application.</summary>
internal sealed class Feature
{
    public int Limit { get; set; } = -1;
}
