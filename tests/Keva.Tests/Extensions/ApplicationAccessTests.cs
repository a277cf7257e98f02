using System.Text;
using Keva.Client;
using Keva.Tests.Node.Http;
using Keva.Tests.Node.Services.Access;
using Keva.Tests.Queues;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.ServiceDiscovery;

namespace Keva.Tests.Extensions;

/// <summary>What an application reports if its token is refused, or lacks a right.</summary>
public sealed class ApplicationAccessTests(GuardedNode node) : IClassFixture<GuardedNode>, IDisposable
{
    private readonly string tokenFile = Path.GetTempFileName();
    private readonly RecordingLogger log = new();

    private string Url => node.Alone.Node.Addresses[0].ToString();

    public void Dispose() => File.Delete(tokenFile);

    [Fact]
    public async Task Health_and_logs_follow_a_token_that_is_revoked_and_replaced_in_its_file()
    {
        await using var admin = ClientWith(node.SecretOf("admin"));
        await ReplaceTokenAsync(admin, "first", "write:shop/*");
        using var host = await StartAsync();
        var keva = host.Services.GetRequiredService<KevaClient>();
        await WaitForHealthAsync(host, HealthStatus.Healthy, "");

        await admin.Operations.RevokeTokenAsync("first");
        await WaitForHealthAsync(host, HealthStatus.Unhealthy, "revoked");
        await WaitForLogAsync("The cluster refuses this client");
        await WaitForLogAsync("The settings below 'shop/settings/' cannot be read again");

        await ReplaceTokenAsync(admin, "narrow", "write:shop/cache/*");
        await WaitForHealthAsync(host, HealthStatus.Degraded, "'read:shop/settings/*'");
        await Assert.ThrowsAsync<KevaException>(() => keva.SetAsync("shop/a", ""));
        await WaitForHealthAsync(host, HealthStatus.Degraded, "'write:shop/a'");

        await ReplaceTokenAsync(admin, "second", "write:shop/*");
        await admin.SetAsync("shop/settings/Greeting", "hello");
        await WaitForHealthAsync(host, HealthStatus.Healthy, "");
        await InProcessNode.UntilAsync(() => Task.FromResult(host.Services.GetRequiredService<IConfiguration>()["Greeting"] == "hello"));
    }

    [Fact]
    public async Task A_refused_name_degrades_the_application_only_if_Keva_has_resolved_that_name_before()
    {
        await using var admin = ClientWith(node.SecretOf("admin"));
        await admin.SetAsync("services/orders/1", "http://127.0.0.1:1");
        await ReplaceTokenAsync(admin, "caller", "read:services/orders/*");
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddKevaClient(options => (options.Addresses, options.TokenFile) = (Url, tokenFile));
        builder.Services.AddKevaServiceDiscovery().AddHealthChecks().AddKeva(timeout: TimeSpan.FromSeconds(30));
        using var host = builder.Build();
        var resolver = host.Services.GetRequiredService<ServiceEndpointResolver>();

        await resolver.GetEndpointsAsync("http://orders", CancellationToken.None);
        await resolver.GetEndpointsAsync("http://seq", CancellationToken.None);
        Assert.Equal(HealthStatus.Healthy, (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status);

        await ReplaceTokenAsync(admin, "stranger", "read:other/*");
        await WaitForHealthAsync(host, HealthStatus.Degraded, "'read:services/orders/*'");
    }

    [Fact]
    public async Task Each_refusal_names_the_right_that_cures_it()
    {
        await using var services = new ServiceCollection()
            .AddKevaClient(options => (options.Addresses, options.Token) = (Url, node.SecretOf("reader")))
            .AddKevaCache(cache => cache.Timeout = TimeSpan.FromSeconds(30))
            .BuildServiceProvider();
        var keva = services.GetRequiredService<KevaClient>();
        (string Right, Func<Task> Call)[] cases =
        [
            ("write:queue/mail/*", () => new KevaQueue<int>(keva, "mail").WorkAsync((_, _) => Task.CompletedTask)),
            ("write:queue/sms/*", () => new KevaQueue<int>(keva, "sms").AddAsync(1)),
            ("write:cache/*", () => services.GetRequiredService<IDistributedCache>().GetAsync("a secret session id")),
            ("write:reports", () => keva.AcquireLockAsync("reports")),
            ("write:other", () => keva.TransactAsync(new() { If = [KevaCondition.Exists("other")], Then = [KevaCommand.Delete("other")] })),
        ];

        foreach (var (right, call) in cases)
        {
            var refusal = await Assert.ThrowsAsync<KevaException>(call);
            Assert.Equal((right, $"The token 'reader' has no right '{right}'."), (refusal.Right, refusal.Message));
        }
    }

    [Fact]
    public async Task A_request_with_a_replaced_token_is_repeated_and_a_broken_file_keeps_the_token()
    {
        var clock = new ManualTime();
        await File.WriteAllTextAsync(tokenFile, "keva_revoked");
        await using var keva = new KevaClient(new KevaClientOptions { Addresses = Url, TokenFile = tokenFile }, clock);

        await File.WriteAllTextAsync(tokenFile, node.SecretOf("reader") + "\r\n", Encoding.Unicode);
        Assert.Null(await keva.GetAsync("app/missing"));

        await File.WriteAllTextAsync(tokenFile, "");
        clock.Skip(TimeSpan.FromSeconds(2));
        Assert.Null(await keva.GetAsync("app/missing"));
        var refusal = Assert.Throws<ArgumentException>(() => new KevaClient(new KevaClientOptions { TokenFile = tokenFile }));
        Assert.Contains(tokenFile, refusal.Message, StringComparison.Ordinal);
    }

    private static Task WaitForHealthAsync(IHost host, HealthStatus status, string text) => InProcessNode.UntilAsync(async () =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["keva"] is var entry
        && entry.Status == status
        && (entry.Description ?? "").Contains(text, StringComparison.Ordinal));

    private Task WaitForLogAsync(string text) =>
        InProcessNode.UntilAsync(() => Task.FromResult(log.Lines.Any(line => line.Text.Contains(text, StringComparison.Ordinal))));

    private KevaClient ClientWith(string token) => new(new KevaClientOptions { Addresses = Url, Token = token });

    private async Task ReplaceTokenAsync(KevaClient admin, string name, string right) =>
        await File.WriteAllTextAsync(tokenFile, await admin.Operations.CreateTokenAsync(name, [right]));

    private async Task<IHost> StartAsync()
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Configuration.AddInMemoryCollection([new("ConnectionStrings:keva", Url), new("Keva:TokenFile", tokenFile)]);
        builder.Configuration.AddKeva("shop/settings/", optional: true);
        builder.Logging.AddProvider(log);
        builder.Services.AddHealthChecks().AddKeva();
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }
}
