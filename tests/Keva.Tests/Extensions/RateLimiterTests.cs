using System.Net;
using Keva.AspNetCore;
using Keva.Client;
using Keva.Testing;
using Keva.Tests.Node.Services.Access;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Keva.Tests.Extensions;

/// <summary>An application that admits five requests an hour from each caller.</summary>
public sealed class RateLimiterTests(GuardedNode node) : IClassFixture<GuardedNode>
{
    private readonly string prefix = $"{Guid.NewGuid():N}/";

    private string Url => node.Alone.Node.Addresses[0].ToString();

    [Fact]
    public async Task Instances_share_a_limit_and_the_key_hides_the_caller()
    {
        await using var one = await StartAsync(Url, node.SecretOf("admin"));
        await using var other = await StartAsync(Url, node.SecretOf("admin"));

        Assert.Equal(3, await CountAdmittedAsync(one, "secret", requests: 3));
        Assert.Equal(2, await CountAdmittedAsync(other, "secret", requests: 10));

        var counter = await one.Services.GetRequiredService<KevaClient>().ListAsync(prefix).SingleAsync();
        Assert.Equal($"{prefix}api/2bb80d537b1da3e38bd30361aa855686", counter.Key);
    }

    [Fact]
    public async Task An_instance_whose_token_lacks_the_right_counts_by_itself()
    {
        await using var app = await StartAsync(Url, node.SecretOf("reader"));

        Assert.Equal(5, await CountAdmittedAsync(app, "ann", requests: 100));
        Assert.Equal(5, await CountAdmittedAsync(app, "bob", requests: 100));
    }

    [Fact]
    public async Task In_an_outage_an_instance_admits_only_the_rest_of_the_limit()
    {
        await using var failing = await KevaTestNode.StartAsync();
        await using var app = await StartAsync(failing.Address, token: null, limit => limit.Timeout = TimeSpan.FromSeconds(1));
        Assert.Equal(2, await CountAdmittedAsync(app, "ann", requests: 2));

        await failing.DisposeAsync();

        Assert.Equal(3, await CountAdmittedAsync(app, "ann", requests: 100));
    }

    [Fact]
    public async Task Callers_beyond_MaxPartitions_are_limited_without_a_key()
    {
        await using var app = await StartAsync(Url, node.SecretOf("admin"), limit => limit.MaxPartitions = 1);

        Assert.Equal(5, await CountAdmittedAsync(app, "ann", requests: 10));
        Assert.Equal(5, await CountAdmittedAsync(app, "bob", requests: 10));
        Assert.Single(await app.Services.GetRequiredService<KevaClient>().ListAsync(prefix).ToListAsync());
    }

    /// <summary>Sends the requests at once. Each rejection must say when the window ends.</summary>
    private static async Task<int> CountAdmittedAsync(WebApplication app, string caller, int requests)
    {
        using var http = app.GetTestClient();
        var answers = await Task.WhenAll(Enumerable.Range(0, requests).Select(_ => http.GetAsync($"/{caller}")));
        Assert.All(answers.Where(answer => !answer.IsSuccessStatusCode), answer =>
        {
            Assert.Equal(HttpStatusCode.TooManyRequests, answer.StatusCode);
            Assert.InRange(answer.Headers.RetryAfter!.Delta!.Value.TotalSeconds, 3400, 3601);
        });
        return answers.Count(answer => answer.IsSuccessStatusCode);
    }

    private async Task<WebApplication> StartAsync(string address, string? token, Action<KevaRateLimiterOptions>? configure = null)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseTestServer();
        builder.Logging.ClearProviders();
        builder.Services.AddKevaClient(options =>
        {
            options.Addresses = address;
            options.Token = token;
        });
        builder.Services.AddKevaRateLimiter("api", limit =>
        {
            limit.PermitLimit = 5;
            limit.Window = TimeSpan.FromHours(1);
            limit.Timeout = TimeSpan.FromMinutes(1);
            limit.KeyPrefix = prefix;
            limit.PartitionBy = context => context.Request.Path.Value![1..];
            configure?.Invoke(limit);
        });
        var app = builder.Build();
        app.UseRateLimiter();
        app.MapGet("/{caller}", _ => Task.CompletedTask).RequireRateLimiting("api");
        await app.StartAsync();
        return app;
    }
}
