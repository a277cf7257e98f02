using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Keva.Client;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Setup;

/// <summary>An application that writes all the time, beside a probe that counts the serving nodes.</summary>
internal sealed class ServiceWitness : IAsyncDisposable
{
    private readonly CancellationTokenSource stop = new();
    private readonly List<string> acknowledged = [];
    private readonly ConcurrentDictionary<string, string> down = new(StringComparer.Ordinal);
    private readonly KevaClient client;
    private readonly HttpClient probe;
    private readonly Task running;
    private TimeSpan longestWrite;

    /// <param name="side">Where the application runs.</param>
    /// <param name="urls">The nodes.</param>
    /// <param name="token">A token that may write.</param>
    /// <param name="prefixes">The application writes below each of these in turn.</param>
    public ServiceWitness(ClientSide side, string[] urls, string token, params string[] prefixes)
    {
        client = new(new KevaClientOptions { Addresses = string.Join(',', urls), Token = token, Handler = side.CreateHandler() });
        probe = side.CreateClient(Eventually.Deadline);
        running = Task.WhenAll(RepeatAsync(() => WriteAsync(prefixes)), RepeatAsync(() => ProbeAsync(urls)));
    }

    /// <summary>Fails if a write has failed or is missing, or if a majority was ever down. Returns the figures of the run.</summary>
    public async Task<string> StopAndCheckAsync()
    {
        await stop.CancelAsync();
        await running;
        Assert.NotEmpty(acknowledged);
        Assert.Empty(acknowledged.Except(await client.ListAsync().Select(entry => entry.Key).ToArrayAsync(), StringComparer.Ordinal));
        return FormattableString.Invariant($"{acknowledged.Count} writes, the longest in {longestWrite.TotalSeconds:0.00} s");
    }

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await client.DisposeAsync();
        probe.Dispose();
        stop.Dispose();
    }

    private async Task RepeatAsync(Func<Task> step)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (await pace.WaitForNextTickAsync() && !stop.IsCancellationRequested)
        {
            await step();
        }
    }

    private async Task WriteAsync(string[] prefixes)
    {
        var key = string.Create(CultureInfo.InvariantCulture, $"{prefixes[acknowledged.Count % prefixes.Length]}{acknowledged.Count}");
        var took = Stopwatch.StartNew();
        await client.SetAsync(key, "written");
        longestWrite = took.Elapsed > longestWrite ? took.Elapsed : longestWrite;
        acknowledged.Add(key);
    }

    private async Task ProbeAsync(string[] urls)
    {
        await Task.WhenAll(urls.Select(AskAsync));
        Assert.True(down.Count <= urls.Length / 2, $"at {DateTime.UtcNow:O}, a majority was down: {string.Join("; ", down)}");
    }

    /// <summary>
    /// A node is down from its stop until it is ready again. While a stopping leader hands over, the other nodes know no leader for some
    /// milliseconds. They hold their requests meanwhile, so that answer changes nothing here.
    /// </summary>
    private async Task AskAsync(string url)
    {
        try
        {
            using var answer = await probe.GetAsync(new Uri($"{url}/health/ready"));
            var body = await answer.Content.ReadAsStringAsync();
            if (answer.IsSuccessStatusCode)
            {
                down.TryRemove(url, out _);
            }
            else if (!body.Contains("\"no_leader\"", StringComparison.Ordinal))
            {
                down[url] = body;
            }
        }
        catch (HttpRequestException exception)
        {
            down[url] = exception.Message;
        }
    }
}
