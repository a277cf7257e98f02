using System.Diagnostics;
using System.Net;
using Keva.Client;
using Keva.Client.Requests;
using Keva.Client.Requests.Writes;

namespace Keva.Tests.Client;

/// <summary>The writes of a batch share one log entry.</summary>
public sealed class SharedEntryTests
{
    private const string Entry = "/v1/storage/writes";
    private const string Lines = "/v1/storage/batch";

    [Fact]
    public async Task Each_kind_of_write_gets_the_same_result_in_an_entry_as_alone()
    {
        await using var shared = await BatchSite.StartAsync();
        await using var alone = await BatchSite.StartAsync();
        List<string> expected = [];
        foreach (var call in CallsOf(alone.Client))
        {
            expected.Add(await call());
        }

        var results = await shared.TogetherAsync(() => Task.WhenAll(CallsOf(shared.Client).Select(call => call())));

        Assert.Equal(expected, results);
        Assert.Equal([Entry], PathsOf(shared));
        Assert.Equal(await DescribeKeysAsync(alone.Client), await DescribeKeysAsync(shared.Client));
    }

    [Fact]
    public async Task A_call_that_the_store_refuses_gets_its_own_error_and_fails_no_other()
    {
        await using var site = await BatchSite.StartAsync();
        await site.Client.SetAsync("text", "a");

        var errors = await site.TogetherAsync(() => Task.WhenAll(
            ErrorOfAsync(site.Client.IncrementAsync("text")),
            ErrorOfAsync(site.Client.IncrementAsync("count", long.MaxValue)),
            ErrorOfAsync(site.Client.IncrementAsync("count"))));

        Assert.Equal<IEnumerable<string?>>(["not_an_integer", null, "overflow"], errors);
    }

    [Fact]
    public async Task A_set_that_is_refused_for_its_key_gets_the_error_of_a_plain_request()
    {
        await using var site = await BatchSite.StartAsync();
        site.OnBatch = send =>
            site.Batches.Count == 1 ? Task.FromResult(FakeNodeHandler.Refusal(HttpStatusCode.BadRequest, "bad_request")) : send();
        var tooLong = new string('k', 5000);
        var alone = await Record.ExceptionAsync(() => site.Client.SetAsync(tooLong, "1"));

        var batched = await site.TogetherAsync(
            () => Task.WhenAll(Enumerable.Range(0, 2)
                .Select(_ => Record.ExceptionAsync(() => site.Client.SetAsync(tooLong, "1")).AsTask())));

        Assert.All(batched, error => Assert.Equal(alone!.Message, error!.Message));
    }

    [Fact]
    public async Task A_transaction_whose_values_do_not_fit_into_the_answer_runs_once_outside_of_the_entry()
    {
        await using var site = await BatchSite.StartAsync();
        await site.Client.SetAsync("large", new byte[20_000]);
        var transaction = new KevaTransaction { Then = [KevaCommand.Increment("count"), KevaCommand.Get("large")] };

        var results = await site.TogetherAsync(
            () => Task.WhenAll(Enumerable.Range(0, 3).Select(_ => site.Client.TransactAsync(transaction))));

        Assert.Equal(["1", "2", "3"], results.Select(result => result.Results[0]!.Text).Order(StringComparer.Ordinal));
        Assert.All(results, result => Assert.Equal(20_000, result.Results[1]!.Value.Length));
        Assert.Equal([Entry, Lines], PathsOf(site));
    }

    [Theory]
    [InlineData(HttpStatusCode.InsufficientStorage, "store_full")]
    [InlineData(HttpStatusCode.BadRequest, "bad_request")]
    [InlineData(HttpStatusCode.NotFound, "not_found")]
    [InlineData(HttpStatusCode.NotImplemented, "upgrade_needed")]
    public async Task After_a_lasting_refusal_each_call_goes_as_a_transaction_of_its_own(HttpStatusCode status, string code)
    {
        await using var site = await BatchSite.StartAsync();
        site.OnBatch = send => site.Batches.Count == 1 ? Task.FromResult(FakeNodeHandler.Refusal(status, code)) : send();

        Assert.Equal("1 2 3", await CountTogetherAsync(site));
        Assert.Equal([Entry, Lines], PathsOf(site));
    }

    /// <summary>A proxy may lose one node's answer, repeat the request at another node, and pass on only that node's refusal.</summary>
    [Theory]
    [InlineData(HttpStatusCode.InsufficientStorage, "disk_full", true)]
    [InlineData(HttpStatusCode.TooManyRequests, "busy", true)]
    [InlineData(HttpStatusCode.TooManyRequests, "busy", false)]
    [InlineData(HttpStatusCode.ServiceUnavailable, "not_ready", true)]
    [InlineData(HttpStatusCode.ServiceUnavailable, "not_ready", false)]
    public async Task After_a_passing_refusal_the_client_asks_whether_the_batch_has_run(HttpStatusCode status, string code, bool hasRun)
    {
        await using var site = await BatchSite.StartAsync();
        site.OnBatch = async send =>
        {
            if (site.Batches.Count > 1)
            {
                return await send();
            }

            using var lost = hasRun ? await send() : null;
            return FakeNodeHandler.Refusal(status, code);
        };

        Assert.Equal("1 2 3", await CountTogetherAsync(site));
        Assert.Equal(hasRun ? [Entry, Entry] : [Entry, Entry, Lines], PathsOf(site));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task After_a_lost_answer_and_a_refusal_each_call_happens_once(bool hasFirstAttemptRun)
    {
        await using var site = await BatchSite.StartAsync();
        site.OnBatch = async send => site.Batches.Count switch
        {
            1 => await LoseAsync(hasFirstAttemptRun ? send : null),
            2 => FakeNodeHandler.Refusal(HttpStatusCode.InsufficientStorage, "store_full"),
            _ => await send(),
        };

        Assert.Equal("1 2 3", await CountTogetherAsync(site));
        Assert.Equal(3, await site.Client.IncrementAsync("count", 0));
        Assert.Equal(hasFirstAttemptRun ? [Entry, Entry, Entry] : [Entry, Entry, Entry, Lines], PathsOf(site));
    }

    [Theory]
    [InlineData(true, 111)]
    [InlineData(false, 110)]
    public async Task A_retry_skips_a_cancelled_call_and_the_others_happen_once(bool hasFirstAttemptRun, long total)
    {
        await using var site = await BatchSite.StartAsync();
        using var cancel = new CancellationTokenSource();
        site.OnBatch = async send =>
        {
            if (cancel.IsCancellationRequested)
            {
                return await send();
            }

            await cancel.CancelAsync();
            return await LoseAsync(hasFirstAttemptRun ? send : null);
        };

        await site.TogetherAsync(() => Task.WhenAll(
            ErrorOfAsync(site.Client.IncrementAsync("count", 1, ttl: null, cancel.Token)),
            ErrorOfAsync(site.Client.IncrementAsync("count", 10)),
            ErrorOfAsync(site.Client.IncrementAsync("count", 100))));

        Assert.Equal(total, await site.Client.IncrementAsync("count", 0));
    }

    [Fact]
    public async Task A_settled_batch_can_no_longer_run_and_settling_sends_no_values()
    {
        await using var site = await BatchSite.StartAsync();
        HttpRequestMessage? late = null;
        site.OnBatch = async _ =>
        {
            late ??= site.CopyLatestWrite();
            return site.Batches.Count == 1 ? await LoseAsync(send: null) : FakeNodeHandler.Refusal(HttpStatusCode.Forbidden, "forbidden");
        };
        var errors = await site.TogetherAsync(() => Task.WhenAll(
            Enumerable.Range(0, 3)
                .Select(number => Record.ExceptionAsync(() => site.Client.SetAsync($"{number}", new byte[2000])).AsTask())));

        await site.Client.SettlerOf((KevaException)errors[2]!)!();

        using var settling = site.CopyLatestWrite();
        Assert.InRange(settling.Content!.Headers.ContentLength!.Value, 1, 100);
        using var answer = await site.Gateway.Client.SendAsync(late!);
        Assert.Equal(HttpStatusCode.UnprocessableEntity, answer.StatusCode);
        Assert.Null(await site.Client.GetAsync("2"));
    }

    [Theory]
    [InlineData(10_000, 900, true)]
    [InlineData(60_000, 1100, false)]
    [InlineData(500, 40, true)]
    [InlineData(500, 60, false)]
    public void A_call_joins_an_older_call_only_if_it_loses_little_of_its_timeout(int timeout, int gap, bool joins)
    {
        using var connections = new NodeConnections(ClientSettings.Resolve(new KevaClientOptions { Addresses = "http://host1:3800" }));
        var requester = new Requester(new KnownNodes([new Uri("http://host1:3800")], connections), connections, Milliseconds(timeout));

        Assert.Equal(joins, CallAt(gap).CanBatchWith(CallAt(0), requester));

        static TimeSpan Milliseconds(int count) => TimeSpan.FromMilliseconds(count);

        static WaitingCall CallAt(int milliseconds) => new WaitingWrite<int>(
            "delete", new() { Then = [KevaCommand.Delete("a")] }, null!, null!, milliseconds * Stopwatch.Frequency / 1000, default);
    }

    private static Func<Task<string>>[] CallsOf(KevaClient keva) =>
    [
        async () => $"{await keva.SetAsync("a", "1")}",
        async () => $"{await keva.SetAsync("a", new byte[] { 0xFF, 0 }, TimeSpan.FromDays(1))}",
        async () => $"{await keva.SetAsync("ü/𝄞", "")}",
        async () => $"{await keva.TrySetAsync("a", "2", ifRevision: 0)}",
        async () => $"{await keva.TrySetAsync("b", "2", ifRevision: 0, TimeSpan.FromDays(1))}",
        async () => $"{await keva.IncrementAsync("count", -5, TimeSpan.FromDays(1))}",
        async () => $"{await keva.IncrementAsync("count", long.MaxValue)}",
        async () => $"{await keva.DeleteAsync("missing")}",
        async () => $"{await keva.TryDeleteAsync("b", ifRevision: 1)}",
        async () => $"{await keva.DeleteAsync("first")}",
        async () => Describe(await keva.TransactAsync(new KevaTransaction
        {
            If = [KevaCondition.Exists("a"), KevaCondition.IsMissing("c"), KevaCondition.ValueIs("b", "2")],
            Then = [KevaCommand.Set("c", "3"), KevaCommand.Get("c"), KevaCommand.Increment("c"), KevaCommand.Delete("b")],
        })),
        async () => Describe(await keva.TransactAsync(new KevaTransaction
        {
            If = [KevaCondition.ValueIs("c", "")],
            Then = [KevaCommand.Delete("c")],
            Else = [KevaCommand.Touch("c", TimeSpan.FromDays(1)), KevaCommand.Get("a"), KevaCommand.Get("b")],
        })),
    ];

    private static string Describe(KevaTransactionResult result) => $"{result.Succeeded} at {result.Revision}: "
        + string.Join(", ", result.Results.Select(entry => $"{entry} {Convert.ToHexString(entry?.Value.ToArray() ?? [])}"));

    /// <summary>The two sites write at different moments, so the times to live are compared in hours.</summary>
    private static async Task<string[]> DescribeKeysAsync(KevaClient keva) =>
    [
        .. (await keva.ListPageAsync(new KevaRange { WithValues = true })).Keys
            .Select(key => $"{key.Key} {Convert.ToHexString(key.Value.Span)} {key.Revision} {key.Version} {key.TimeToLive?.TotalHours:0}"),
    ];

    private static string[] PathsOf(BatchSite site) => [.. site.Batches.Select(batch => batch.Path)];

    private static async Task<string> CountTogetherAsync(BatchSite site)
    {
        var counts = await site.TogetherAsync(() => Task.WhenAll(Enumerable.Range(0, 3).Select(_ => site.Client.IncrementAsync("count"))));
        return string.Join(' ', counts.Order());
    }

    /// <param name="send">Null if the request is lost, and not only its answer.</param>
    private static async Task<HttpResponseMessage> LoseAsync(Func<Task<HttpResponseMessage>>? send)
    {
        using var answer = send is null ? null : await send();
        throw new HttpRequestException("the connection broke");
    }

    private static async Task<string?> ErrorOfAsync(Task call) => (await Record.ExceptionAsync(() => call) as KevaException)?.Code;
}
