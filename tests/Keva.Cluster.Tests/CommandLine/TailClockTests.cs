using System.Globalization;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary><c>keva cluster tail</c> where the clocks of nodes differ.</summary>
public sealed class TailClockTests
{
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(5);

    [Theory]
    [InlineData(3600, 0)]
    [InlineData(-3600, 0)]
    [InlineData(0, 3600)]
    public async Task Tail_corrects_for_clock_skew_when_it_resumes_at_the_next_node(int firstAheadSeconds, int secondAheadSeconds)
    {
        var (firstAhead, secondAhead) = (TimeSpan.FromSeconds(firstAheadSeconds), TimeSpan.FromSeconds(secondAheadSeconds));
        var began = DateTimeOffset.UtcNow;
        await using var second = new StubHttpServer(
            request => Answer("host2", began + secondAhead, "127.0.0.1:9", request), headers: HeadersAt(began + secondAhead));
        await using var first = new StubHttpServer(
            request => Answer("host1", began + firstAhead, second.Authority, request), headers: HeadersAt(began + firstAhead));

        await using var tail = KevaProcess.Start(["cluster", "tail", "--address", first.Url]);
        await Eventually.BecomesTrueAsync(() => SinceOf(second) is not null, "the second node is asked");

        var since = DateTimeOffset.FromUnixTimeMilliseconds(SinceOf(second)!.Value);
        Assert.InRange(
            since, began + secondAhead - Tolerance - (DateTimeOffset.UtcNow - began), began + secondAhead + TimeSpan.FromSeconds(1));
    }

    private static string HeadersAt(DateTimeOffset time) =>
        $"Keva-Node: host\r\nDate: {time.ToString("R", CultureInfo.InvariantCulture)}\r\n";

    /// <summary>Returns the cluster description or, for the event stream, a last event at the given time.</summary>
    private static string Answer(string node, DateTimeOffset time, string other, string request) =>
        request.Contains("/events", StringComparison.Ordinal)
            ? $"id: {time.ToUnixTimeMilliseconds()}\nevent: node_stopping\n"
                + $"data: {{\"id\":{time.ToUnixTimeMilliseconds()},\"sentence\":\"{node} is stopping\"}}\n\n"
            : $$"""{"cluster":"keva","node":"{{node}}","term":1,"members":[{"name":"host1","http_address":"127.0.0.1:9"},{"name":"other","http_address":"{{other}}"}]}""";

    private static long? SinceOf(StubHttpServer node) => node.Requests
        .Where(request => request.Contains("/events?since=", StringComparison.Ordinal))
        .Select(request => (long?)long.Parse(request.Split('=')[1].Split(' ')[0], CultureInfo.InvariantCulture))
        .FirstOrDefault();
}
