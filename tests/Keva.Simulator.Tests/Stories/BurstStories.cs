using Keva.Client;
using Keva.Simulator.Applications;
using Keva.Simulator.Applications.Wire;
using Keva.Simulator.Tests.Scripting;

namespace Keva.Simulator.Tests.Stories;

/// <summary>An application makes many calls at once.</summary>
public sealed class BurstStories
{
    private const string BatchPath = "/v1/storage/writes";

    [Fact]
    public void An_overload_stays_at_its_node_and_within_the_limit_and_holds_up_no_other_call() => ApplicationStory.Run(static world =>
    {
        var (instance, keva) = Start(world);
        var held = instance.Call(() => keva.AcquireLockAsync("lock"));
        var (most, nodes) = (0, new HashSet<SimulatedFront?>());
        instance.Link.OnSending = request =>
        {
            if (request.Target.Contains("slow", StringComparison.Ordinal))
            {
                request.AnswerPassage = new Passage(TimeSpan.FromSeconds(1.7));
                most = Math.Max(most, instance.Link.Open.Count(open => open.Target == request.Target));
                nodes.Add(request.Destination.Front);
            }
        };

        var burst = instance.Begin(() => AllAsync(1000, async _ => (await keva.ListPageAsync(new() { Prefix = "slow/" })).Keys.Count));
        world.Wait(0.1);
        Func<Task>[] others =
        [
            () => keva.PingAsync(), () => keva.GetAsync("a"), () => keva.TouchAsync("a", TimeSpan.FromMinutes(1)),
            () => keva.ListPageAsync(new() { Prefix = "other/" }), () => keva.AcquireLockAsync("another"),
        ];

        Assert.All(others, call => Assert.InRange(world.Time(() => instance.Call(call)), 0, 0.5));
        Assert.InRange(world.Time(() => instance.Call(() => burst)), 12, 15);
        Assert.Equal(8 * 64, instance.Call(() => burst).Count(outcome => outcome == "0"));
        instance.Call(() => keva.ListPageAsync(new() { Prefix = "slow/" }));
        Assert.Equal((64, 1, false), (most, nodes.Count, held.LostToken.IsCancellationRequested));
    });

    [Fact]
    public void Long_waits_use_up_no_places() => ApplicationStory.Run(static world =>
    {
        var (instance, keva) = Start(world);
        var waits = instance.Begin(() => AllAsync(150, _ => keva.WaitForChangeAsync("b", 0, TimeSpan.FromMinutes(1))));
        world.Wait(0.5);

        Assert.InRange(instance.Link.Open.Count, 150, 155);
        Assert.InRange(world.Time(() => instance.Call(() => keva.SetAsync("b", "1"))), 0, 0.5);
        Assert.All(instance.Call(() => waits), outcome => Assert.Equal("True", outcome));
    });

    [Fact]
    public void Calls_that_share_a_request_keep_their_own_outcomes() => ApplicationStory.Run(static world =>
    {
        var (instance, keva) = Start(world);
        var revision = instance.Call(() => keva.SetAsync("old", "1"));
        var requests = Record(instance);
        Func<Task<object?>>[] calls =
        [
            async () => await keva.IncrementAsync("a"),
            async () => await keva.IncrementAsync("count", 5),
            async () => await keva.TrySetAsync("a", "1", ifRevision: 0),
            async () => await keva.TrySetAsync("new", new byte[] { 0xFF, 10 }, ifRevision: 0) == (await keva.GetAsync("new"))!.Revision,
            async () => await keva.TrySetAsync(new string('k', 5000), "1", ifRevision: 0),
            async () => await keva.DeleteAsync("missing"),
            async () => await keva.TryDeleteAsync("a", revision),
            async () => await keva.TryDeleteAsync("old", revision),
        ];

        var outcomes = instance.Call(() => Task.WhenAll(Occupy(keva), AllAsync(calls.Length, number => calls[number]())))[1];

        Assert.Equal(["not_an_integer", "5", "", "True", "key_too_large", "False", "False", "True"], outcomes);
        Assert.Single(requests, request => request.Target == BatchPath);
    });

    [Fact]
    public void A_call_without_a_right_fails_alone_even_as_the_first_of_its_batch() => ApplicationStory.Run(static world =>
    {
        world.Operator.ReplaceToken("write:own/*");
        var instance = world.Start();
        var keva = instance.Client;
        instance.Call(() => keva.SetAsync("own/first", "1"));
        var requests = Record(instance);
        var peek = new KevaTransaction { Then = [KevaCommand.Set("own/b", "1"), KevaCommand.Get("other")] };
        Func<Task<object?>>[] calls =
        [
            async () => await keva.IncrementAsync("other"),
            async () => await keva.IncrementAsync("own/count", 5),
            async () => await keva.TransactAsync(peek),
            async () => await keva.IncrementAsync("own/count"),
        ];

        var outcomes = instance.Call(() => Task.WhenAll(
            AllAsync(4, _ => keva.DeleteAsync("own/nothing")), AllAsync(calls.Length, number => calls[number]())))[1];

        Assert.Equal(["forbidden", "5", "forbidden", "6"], outcomes);
        Assert.Equal(200, Assert.Single(requests, request => request.Target == BatchPath).Status);
        Assert.Null(instance.Call(() => keva.GetAsync("own/b")));
    });

    [Fact]
    public void A_full_store_refuses_only_the_calls_of_a_batch_that_add_data() => ApplicationStory.Run(static world =>
    {
        var (instance, keva) = Start(world);
        world.Operator.SetStoreFull(true);
        world.Wait(1);
        Func<Task<object?>>[] calls =
        [
            async () => await keva.SetAsync("new", "1"),
            async () => await keva.IncrementAsync("count", 5),
            async () => await keva.DeleteAsync("a"),
        ];

        var outcomes = instance.Call(() => Task.WhenAll(Occupy(keva), AllAsync(calls.Length, number => calls[number]())))[1];

        Assert.Equal(["store_full", "5", "True"], outcomes);
    });

    [Fact]
    public void A_burst_needs_few_requests_and_releases_its_idempotency_records() => ApplicationStory.Run(static world =>
    {
        var (instance, keva) = Start(world);
        var requests = Record(instance);

        var counts = instance.Call(() => AllAsync(3000, _ => keva.IncrementAsync("count")));

        Assert.Equal(3000, counts.Distinct(StringComparer.Ordinal).Count());
        Assert.InRange(requests.Count, 1, 40);
        Assert.InRange(world.Cluster.Running.First().State!.From(Store.SystemKeys.Answer([])).Count(), 1, 1000);
    });

    [Fact]
    public void Each_call_happens_once_although_answers_break_and_nodes_crash() => ApplicationStory.Run(static world =>
    {
        var (instance, keva) = Start(world);
        instance.Link.OnSending = request =>
            request.AnswerPassage = new(TimeSpan.FromMilliseconds(50), Breaks: request.Target == BatchPath && instance.Random.Chance(0.5));

        var burst = instance.Begin(() => AllAsync(600, _ => keva.IncrementAsync("count")));
        world.Wait(0.1);
        world.CrashAllWhile(() => world.Wait(1));

        Assert.Equal(Enumerable.Range(1, 600), instance.Call(() => burst).Select(int.Parse).Order());
        Assert.Equal(600, instance.Call(() => keva.IncrementAsync("count", 0)));
    });

    [Fact]
    public void A_call_that_is_cancelled_while_it_waits_is_never_sent() => ApplicationStory.Run(static world =>
    {
        var (instance, keva) = Start(world);

        instance.Call(async () =>
        {
            using var cancellation = new CancellationTokenSource();
            _ = Occupy(keva);
            var (cancelled, other) = (keva.IncrementAsync("count", 10, ttl: null, cancellation.Token), keva.IncrementAsync("count"));
            await cancellation.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
            await other;
        });

        Assert.Equal(1, instance.Call(() => keva.IncrementAsync("count", 0)));
    });

    [Fact]
    public void Slow_calls_hold_up_a_later_call_only_briefly() => ApplicationStory.Run(static world =>
    {
        var (instance, keva) = Start(world);
        instance.Link.OnSending = request => request.AnswerPassage = request.Method == "DELETE" ? new(TimeSpan.FromSeconds(2)) : null;
        _ = instance.Begin(() => Occupy(keva));
        world.Wait(0.1);

        Assert.InRange(world.Time(() => instance.Call(() => keva.IncrementAsync("count"))), 0, 0.2);
    });

    [Fact]
    public void Slow_calls_throttle_neither_a_burst_nor_one_caller() => ApplicationStory.Run(static world =>
    {
        var (instance, keva) = Start(world);
        var unhindered = Measure();
        instance.Link.OnSending = request => request.AnswerPassage = request.Method == "DELETE" ? new(TimeSpan.FromSeconds(2.9)) : null;
        _ = instance.Begin(() => Occupy(keva));

        Assert.InRange(Measure(), 0, (1.5 * unhindered) + 0.05);

        double Measure() => world.Time(() => instance.Call(async () =>
        {
            await AllAsync(1000, number => keva.SetAsync($"{number}", "1"));
            for (var call = 0; call < 30; call++)
            {
                await keva.SetAsync("a", "1");
            }
        }));
    });

    private static (Instance Instance, KevaClient Client) Start(ApplicationWorld world)
    {
        var instance = world.Start();
        instance.Call(() => instance.Client.SetAsync("a", "text"));
        instance.Call(() => instance.Client.IncrementAsync("count", 0));
        return (instance, instance.Client);
    }

    private static List<SimulatedRequest> Record(Instance instance)
    {
        List<SimulatedRequest> requests = [];
        instance.Link.OnSending += requests.Add;
        return requests;
    }

    /// <summary>Makes as many calls as go alone, so that the next calls share a request.</summary>
    private static Task<string[]> Occupy(KevaClient keva) => AllAsync(4, _ => keva.DeleteAsync("nothing"));

    /// <summary>Makes the calls at once. Returns the result or the error code of each.</summary>
    private static Task<string[]> AllAsync<T>(int count, Func<int, Task<T>> call) => Task.WhenAll(Enumerable.Range(0, count).Select(
        async number =>
        {
            try
            {
                return $"{await call(number)}";
            }
            catch (KevaException exception)
            {
                return exception.Code;
            }
        }));
}
