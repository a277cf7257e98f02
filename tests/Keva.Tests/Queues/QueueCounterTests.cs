using System.Globalization;
using Keva.Api;

namespace Keva.Tests.Queues;

public sealed class QueueCounterTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.FromUnixTimeMilliseconds(1_798_855_123_456);

    [Theory]
    [InlineData(0, 1)]
    [InlineData(49, 1000)]
    [InlineData(5000, 1)]
    [InlineData(5000, 1000)]
    [InlineData(20_000, 1_000_000_000)]
    public async Task Due_jobs_count_as_ready_and_any_backlog_needs_few_lists(int jobs, int spreadMilliseconds)
    {
        var random = new Random(jobs);
        long[] offsets = [.. Enumerable.Range(0, jobs).Select(_ => random.NextInt64(-spreadMilliseconds, spreadMilliseconds + 1))];
        string[] keys =
        [
            .. offsets
                .Select(offset => Now.ToUnixTimeMilliseconds() + offset)
                .Select((due, id) => string.Create(CultureInfo.InvariantCulture, $"delayed/{due}-0-{id}"))
                .Concat(["jobs/a", "jobs/b", "claims/a", "dead/c", "errors/c"])
                .Select(key => "queue/q/" + key)
                .Order(StringComparer.Ordinal),
        ];
        var lists = 0;

        var counts = await new QueueCounter(ListAsync).CountAsync("q", Now);

        var due = offsets.Count(offset => offset <= 0);
        Assert.Equal(new QueueCounts("q", Ready: 1 + due, Running: 1, Delayed: jobs - due, Dead: 1), counts);
        Assert.InRange(lists, 4, 60);

        Task<CountedPage> ListAsync(string prefix, string after, int limit)
        {
            lists++;
            var all = keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal)).ToList();
            var rest = all.FindAll(key => string.CompareOrdinal(key, after) > 0);
            return Task.FromResult(new CountedPage([.. rest.Take(limit)], rest.Count > limit, all.Count));
        }
    }
}
