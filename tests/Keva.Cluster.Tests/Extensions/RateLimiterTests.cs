using System.Diagnostics;
using System.Net;
using Keva.AspNetCore;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Keva.Cluster.Tests.Extensions;

public sealed class RateLimiterTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Requests_beyond_the_limit_get_Retry_After_and_only_the_first_reaches_the_cluster()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        await using var app = await StartAsync(
            cluster, limit => (limit.PermitLimit, limit.Window, limit.Timeout) = (1, TimeSpan.FromHours(1), Eventually.Deadline));
        Assert.Equal(HttpStatusCode.OK, (await GetAsync(app)).Status);

        for (var i = 0; i < 3; i++)
        {
            var rejected = await GetAsync(app);
            Assert.Equal(HttpStatusCode.TooManyRequests, rejected.Status);
            Assert.InRange(rejected.RetryAfter!.Value.TotalSeconds, 3500, 3601);
        }

        Assert.Equal("2", (await cluster.Nodes[0].Client.GetAsync("limits/api/")).Text);
    }

    [Fact]
    public async Task A_new_window_admits_requests_again()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        await using var app = await StartAsync(
            cluster, limit => (limit.PermitLimit, limit.Window, limit.FailOpen) = (1, TimeSpan.FromSeconds(1), false));

        await WaitForAsync(app, HttpStatusCode.TooManyRequests);

        await WaitForAsync(app, HttpStatusCode.OK);
    }

    [Fact]
    public async Task Partitions_beyond_the_limit_get_no_key_and_known_partitions_are_still_counted()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        var callers = new Queue<string>(["a", "b", "c", "a"]);
        await using var app = await StartAsync(cluster, limit =>
        {
            (limit.PermitLimit, limit.Window, limit.Timeout) = (9, TimeSpan.FromHours(1), Eventually.Deadline);
            (limit.MaxPartitions, limit.FailOpen, limit.KeyPrefix) = (2, false, "shop/limits/");
            limit.PartitionBy = _ => callers.Peek();
        });

        for (; callers.Count > 0; callers.Dequeue())
        {
            Assert.Equal(callers.Peek() == "c" ? HttpStatusCode.ServiceUnavailable : HttpStatusCode.OK, (await GetAsync(app)).Status);
        }

        // The hashes of "b" and "a".
        Assert.Equal(
            "shop/limits/api/3e23e8160039594a33894f6564e1b134\nshop/limits/api/ca978112ca1bbdcafac231b39a23dc4d\n",
            await cluster.Nodes[0].DoAsync("kv", "list"));
    }

    [FactOnLinux]
    [Trait(Tier.Name, Tier.Timed)]
    public async Task In_an_outage_the_limiter_decides_within_a_second_as_the_application_chose()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        await using var open = await StartAsync(cluster, limit => limit.PermitLimit = 1000);
        await using var closed = await StartAsync(cluster, limit => (limit.PermitLimit, limit.FailOpen) = (1000, false));
        await Task.WhenAll(WaitForAsync(open, HttpStatusCode.OK), WaitForAsync(closed, HttpStatusCode.OK));

        cluster.Nodes[0].Pause();
        foreach (var seconds in new[] { 1, 0.2 })
        {
            var clock = Stopwatch.StartNew();
            var answers = await Task.WhenAll(GetAsync(open), GetAsync(closed));
            Assert.InRange(clock.Elapsed, TimeSpan.Zero, TimeLimit.OfSeconds(seconds));
            Assert.Equal([HttpStatusCode.OK, HttpStatusCode.ServiceUnavailable], answers.Select(answer => answer.Status));
        }

        cluster.Nodes[0].Resume();
        await WaitForAsync(closed, HttpStatusCode.OK);
    }

    private static async Task<WebApplication> StartAsync(ClusterUnderTest cluster, Action<KevaRateLimiterOptions> configure)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddKevaClient(cluster.Nodes[0].Url).AddKevaRateLimiter("api", configure);
        var app = builder.Build();
        app.Urls.Add("http://127.0.0.1:0");
        app.UseRateLimiter();
        app.MapGet("/", _ => Task.CompletedTask).RequireRateLimiting("api");
        await app.StartAsync();
        return app;
    }

    private static Task WaitForAsync(WebApplication app, HttpStatusCode status) =>
        Eventually.BecomesTrueAsync(async () => (await GetAsync(app)).Status == status, $"a request gets {status}");

    private static async Task<(HttpStatusCode Status, TimeSpan? RetryAfter)> GetAsync(WebApplication app)
    {
        using var http = new HttpClient();
        using var answer = await http.GetAsync(app.Urls.Single());
        return (answer.StatusCode, answer.Headers.RetryAfter?.Delta);
    }
}
