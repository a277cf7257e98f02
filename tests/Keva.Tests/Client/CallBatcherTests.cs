using Keva.Client;
using Keva.Client.Requests;
using Keva.Client.Requests.Writes;
using Keva.Client.Routing;

namespace Keva.Tests.Client;

/// <summary>How many requests the client has in flight for one Raft group.</summary>
public sealed class CallBatcherTests
{
    private const int Busy = CallBatcher<WaitingCall>.BusyCalls;
    private const int Full = WaitingCall.MaxBatchSize;

    private readonly ManualTime clock = new();
    private readonly List<(int Calls, TaskCompletionSource Answer)> inFlight = [];

    private int[] Sizes => [.. inFlight.Select(request => request.Calls)];

    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, 4)]
    public void The_first_calls_are_sent_at_once_and_later_calls_share_a_request(bool isPart, int atOnce)
    {
        Call(BatcherFor(isPart), atOnce + 3);
        Assert.Equal(Enumerable.Repeat(1, atOnce), Sizes);

        AnswerOldest();

        Assert.Equal(Enumerable.Repeat(1, atOnce - 1).Append(3), Sizes);
    }

    [Fact]
    public void Under_load_a_second_batch_goes_to_a_part_only_when_the_batch_is_full()
    {
        var batcher = BusyBatcher();

        Call(batcher, Full - 1);
        Assert.Equal([Busy], Sizes);

        Call(batcher, 1);
        Assert.Equal([Busy, Full], Sizes);
    }

    [Fact]
    public void Under_load_queued_calls_wait_until_the_batch_in_flight_is_answered()
    {
        var batcher = BatcherFor(isPart: true);
        Call(batcher, 2 + Busy);
        AnswerOldest();
        Call(batcher, 3);

        AnswerOldest();
        Assert.Equal([Busy], Sizes);

        AnswerOldest();
        Assert.Equal([3], Sizes);
    }

    [Fact]
    public void After_an_idle_period_two_calls_are_sent_immediately_again()
    {
        var batcher = BusyBatcher();
        AnswerOldest();
        clock.Skip(CallBatcher<WaitingCall>.BusyTime);

        Call(batcher, 2);

        Assert.Equal([1, 1], Sizes);
    }

    [Fact]
    public Task Without_parts_busy_callers_wait_for_the_batch_in_flight_only_until_it_is_slow() => Task.Run(() =>
    {
        var batcher = BatcherFor(isPart: false);
        Call(batcher, 4 + Busy);
        Enumerable.Range(0, 4).ToList().ForEach(_ => AnswerOldest());
        Call(batcher, 3);
        Assert.Equal([Busy], Sizes);

        clock.Advance(CallBatcher<WaitingCall>.SlowTime);

        Assert.Equal([Busy, 3], Sizes);
    });

    [Fact]
    public Task Calls_that_have_waited_too_long_all_leave_beside_the_running_requests() => Task.Run(() =>
    {
        var batcher = BatcherFor(isPart: true);
        Call(batcher, 2 + (9 * Full));

        clock.Advance(CallBatcher<WaitingCall>.MaxWait);

        Assert.Equal(2 + 9, Sizes.Length);
    });

    private void Call(CallBatcher<WaitingCall> batcher, int count)
    {
        for (var call = 0; call < count; call++)
        {
            batcher.Add(new WaitingWrite<int>(
                "delete", new() { Then = [KevaCommand.Delete("a")] }, null!, null!, clock.GetTimestamp(), default));
        }
    }

    private CallBatcher<WaitingCall> BusyBatcher()
    {
        var batcher = BatcherFor(isPart: true);
        Call(batcher, 2 + Busy);
        AnswerOldest();
        AnswerOldest();
        return batcher;
    }

    private CallBatcher<WaitingCall> BatcherFor(bool isPart) => new(
        waiting =>
        {
            var calls = new List<WaitingCall>();
            while (calls.Count < Full && waiting.TryDequeue(out var call))
            {
                calls.Add(call);
            }

            return calls;
        },
        calls =>
        {
            inFlight.Add((calls.Count, new TaskCompletionSource()));
            return inFlight[^1].Answer.Task;
        },
        clock,
        new KeyGroup("group") { IsPart = isPart });

    /// <summary>Without the test runner's synchronization context, batching continues before this method returns.</summary>
    private void AnswerOldest()
    {
        var (context, answer) = (SynchronizationContext.Current, inFlight[0].Answer);
        inFlight.RemoveAt(0);
        SynchronizationContext.SetSynchronizationContext(null);
        answer.SetResult();
        SynchronizationContext.SetSynchronizationContext(context);
    }
}
