using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Group.Requests;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Tests.Node.Group.Requests;

/// <summary>The log behind the gateway takes one write of 30 KB in each step of 10 ms.</summary>
public sealed class OverloadedGatewayTests
{
    private const int Large = 30_000;
    private const ulong Session = 42;

    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(10);

    private readonly WriteTracker<Sent> tracker =
        new(TestGatewayOptions.Of(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(3), 1 << 30, Session));

    private readonly Queue<(ulong Sequence, int Bytes, TimeSpan At)> log = new();
    private readonly List<(Sent Write, KevaFailure? Failure, TimeSpan Took)> answers = [];
    private readonly byte[] value = new byte[Large];
    private TimeSpan now;
    private TimeSpan latency;
    private int writesPerStep = 1;
    private long credit;
    private long applied;

    public OverloadedGatewayTests() => tracker.OnLeadership(new Leadership(new Term(1), new NodeId(1)), isSelf: true);

    [Theory]
    [InlineData(3)]
    [InlineData(10)]
    public void A_flood_keeps_the_log_busy_and_short_and_the_other_writes_are_refused(int load)
    {
        Run(steps: 500, () => Send(load));

        var late = answers.Where(answer => answer.Write.At > TimeSpan.FromSeconds(2.5)).ToLookup(answer => answer.Failure);
        Assert.InRange(applied, 490, 500);
        Assert.All(late[null], answer => Assert.InRange(answer.Took.TotalSeconds, 0, 0.3));
        Assert.All(answers, answer => Assert.True(answer.Failure is null || answer.Failure == Shedding.Overloaded));
    }

    [Fact]
    public void A_burst_that_can_be_served_in_time_keeps_its_order_and_loses_no_write()
    {
        Send(count: 150);

        Run(steps: 160, () => { });

        Assert.Equal(Enumerable.Range(0, 150), answers.Select(answer => answer.Write.Number));
        Assert.All(answers, answer => Assert.Null(answer.Failure));
    }

    [Theory]
    [InlineData(300)]
    [InlineData(600)]
    [InlineData(1000)]
    public void A_group_that_is_slow_to_answer_but_has_the_capacity_takes_a_steady_load(int milliseconds)
    {
        latency = TimeSpan.FromMilliseconds(milliseconds);
        writesPerStep = 100;
        Send(count: 1);
        Run(steps: 110, () => { });

        Run(steps: 1000, () => Send(count: 1));

        Assert.All(answers, answer => Assert.Null(answer.Failure));
    }

    [Fact]
    public void A_write_waits_only_as_long_as_its_client()
    {
        using var gone = new CancellationTokenSource();
        Send(count: 100);
        Send(count: 1, new Patience(TimeSpan.FromMilliseconds(40), default));
        Send(count: 1, new Patience(MaxWait: null, gone.Token));

        Run(steps: 15, () => { });
        gone.Cancel();
        Run(steps: 150, () => { });

        Assert.Equal([(100, 0.12), (101, 0.16)], answers.Where(one => one.Failure is not null).Select(Describe));
        Assert.Equal(100, applied);

        static (int, double) Describe((Sent Write, KevaFailure?, TimeSpan Took) one) => (one.Write.Number, one.Took.TotalSeconds);
    }

    [Fact]
    public void A_few_clients_that_disconnect_do_not_make_the_others_starve()
    {
        using var gone = new CancellationTokenSource();
        gone.Cancel();
        Send(count: 100);
        Run(steps: 20, () => Send(count: 1));

        Run(steps: 500, () =>
        {
            Send(count: 1);
            Send(count: now.Milliseconds % 100 == 0 ? 1 : 0, new Patience(MaxWait: null, gone.Token));
        });

        Assert.Equal(50, answers.Count(answer => answer.Failure is not null));
    }

    [Fact]
    public void Small_writes_hardly_notice_a_flood_of_large_ones()
    {
        Run(steps: 300, () =>
        {
            Send(count: 3);
            Send(count: 10, bytes: 10);
        });

        var small = answers.Where(answer => answer.Write.Bytes < Large).ToList();
        Assert.InRange(small.Count, 2700, 3000);
        Assert.All(small, answer => Assert.True(answer is { Failure: null, Took.TotalSeconds: < 0.3 }));
    }

    private void Send(int count, Patience patience = default, int bytes = Large)
    {
        for (var write = 0; write < count; write++)
        {
            var set = new ClientWrite(new SetCommand("k"u8.ToArray(), value.AsMemory(0, bytes)), WriteRouting.Forward);
            Assert.Null(tracker.Add(set with { Patience = patience }, new Sent(answers.Count + tracker.Count, bytes, now), now));
        }
    }

    private void Run(int steps, Action send)
    {
        for (var step = 0; step < steps; step++)
        {
            send();
            foreach (var proposal in tracker.TakeProposals(now)?.Proposals ?? [])
            {
                log.Enqueue((proposal.Id.Sequence, Math.Min(Large, proposal.Payload.Length), now));
            }

            now += Step;
            credit = log.Count > 0 ? credit + (writesPerStep * Large) : 0;
            while (log.TryPeek(out var entry) && entry.Bytes <= credit && now - entry.At >= latency)
            {
                credit -= log.Dequeue().Bytes;
                var result = new ApplyResult(new ProposalOrigin(Session, entry.Sequence), CommandKind.Set, ++applied, false, default);
                Record(tracker.OnApplied(new EntryId(new LogIndex(applied), new Term(1)), [result], now));
            }

            Record(tracker.OnTick(now));
        }
    }

    private void Record(List<(Sent Client, WriteOutcome Outcome)> some) =>
        answers.AddRange(some.Select(answer => (answer.Client, answer.Outcome.Error, now - answer.Client.At)));

    private sealed record Sent(int Number, int Bytes, TimeSpan At);
}
