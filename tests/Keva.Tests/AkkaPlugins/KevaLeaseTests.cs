using System.Net;
using Akka.Coordination;

namespace Keva.Tests.AkkaPlugins;

/// <summary>The lease meets Akka's contract, and two owners never both believe that they hold it.</summary>
public sealed class KevaLeaseTests : IDisposable
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);

    private readonly ManualTime clock = new();
    private readonly FakeLockCluster cluster;
    private readonly LeaseOwner first;
    private readonly LeaseOwner second;

    public KevaLeaseTests()
    {
        cluster = new FakeLockCluster(clock);
        first = new LeaseOwner(cluster, clock, "app@a:1");
        second = new LeaseOwner(cluster, clock, "app@b:1");
    }

    public void Dispose()
    {
        first.Dispose();
        second.Dispose();
        cluster.Dispose();
    }

    [Fact]
    public async Task A_lease_has_one_owner_until_it_is_released()
    {
        Assert.False(first.Lease.CheckLease());
        Assert.True(await first.AcquireAsync());
        Assert.True(first.Lease.CheckLease());
        Assert.False(await second.AcquireAsync());
        Assert.False(second.Lease.CheckLease());

        Assert.True(await first.Lease.Release());
        Assert.False(first.Lease.CheckLease());
        Assert.True(await second.AcquireAsync());
        Assert.False(await first.AcquireAsync());
        Assert.True(await second.Lease.Release());
        Assert.True(await first.AcquireAsync());
        Assert.Empty(first.Losses);
    }

    [Fact]
    public async Task The_owner_can_acquire_its_lease_again()
    {
        Assert.True(await first.AcquireAsync());
        Assert.True(await first.Lease.Acquire());
        Assert.All(await Task.WhenAll(first.AcquireAsync(), first.AcquireAsync()), Assert.True);
        Assert.Equal(1, cluster.SessionCount);
    }

    [Fact]
    public async Task A_release_by_a_non_owner_succeeds_without_freeing_the_lease()
    {
        Assert.True(await second.Lease.Release());
        Assert.True(await first.AcquireAsync());
        Assert.True(await second.Lease.Release());
        Assert.False(await second.AcquireAsync());
    }

    [Fact]
    public async Task A_restarted_owner_takes_over_the_lease_at_once_and_its_old_incarnation_is_notified()
    {
        Assert.True(await first.AcquireAsync());
        using var again = new LeaseOwner(cluster, clock, "app@a:1");
        Assert.True(await again.AcquireAsync());
        await PassUntilAsync(() => first.Losses.Count == 1);
        Assert.False(first.Lease.CheckLease());

        // The restarted owner keeps the lease when the session of its previous run expires.
        await PassAsync(LeaseOwner.HeartbeatTimeout * 2);
        Assert.True(again.Lease.CheckLease());
        Assert.False(await second.AcquireAsync());
    }

    [Fact]
    public async Task An_owner_keeps_its_lease_by_renewing_at_the_heartbeat_interval()
    {
        Assert.True(await first.AcquireAsync());
        await PassAsync(LeaseOwner.HeartbeatTimeout * 3);
        Assert.True(first.Lease.CheckLease());
        Assert.InRange(cluster.Renewals, 25, 30);
        Assert.False(await second.AcquireAsync());
    }

    [Fact]
    public async Task A_lease_survives_a_short_run_of_failed_heartbeats()
    {
        Assert.True(await first.AcquireAsync());
        cluster.LosesRequest = _ => true;
        await PassAsync(LeaseOwner.HeartbeatTimeout / 2);
        cluster.LosesRequest = _ => false;
        await PassAsync(LeaseOwner.HeartbeatTimeout * 2);
        Assert.True(first.Lease.CheckLease());
        Assert.Empty(first.Losses);
    }

    [Fact]
    public async Task An_owner_that_cannot_renew_is_notified_once_and_the_lease_becomes_free()
    {
        Assert.True(await first.AcquireAsync());
        cluster.LosesRequest = _ => true;
        await PassUntilAsync(() => first.Losses.Count == 1);
        Assert.False(first.Lease.CheckLease());
        Assert.IsType<LeaseException>(first.Losses.Single());
        cluster.LosesRequest = _ => false;
        await PassUntilAsync(() => cluster.Keys.Count == 0);
        Assert.True(await second.AcquireAsync());
        Assert.Single(first.Losses);
    }

    [Theory]
    [InlineData(0.92)]
    [InlineData(1.08)]
    public async Task An_owner_with_clock_drift_drops_the_lease_before_another_owner_acquires_it(double rate)
    {
        var slow = new ManualTime();
        using var wire = new Wire(cluster, seed: 1);
        using var owner = new LeaseOwner(wire, slow);
        Assert.True(await owner.AcquireAsync());
        wire.LossRate = 1;
        var passed = TimeSpan.Zero;
        while (!await second.AcquireAsync())
        {
            Assert.True((passed += Step) <= LeaseOwner.HeartbeatTimeout);
            clock.Advance(Step);
            slow.Advance(Step * rate);
        }

        Assert.False(owner.Lease.CheckLease());
    }

    [Fact]
    public async Task CheckLease_is_false_immediately_after_a_long_process_pause()
    {
        Assert.True(await first.AcquireAsync());
        var believed = true;
        using var woken = clock.CreateTimer(_ => believed = first.Lease.CheckLease(), null, TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        clock.Jump(LeaseOwner.HeartbeatTimeout);
        Assert.False(believed);
        Assert.False(first.Lease.CheckLease());
    }

    [Fact]
    public async Task After_a_pause_at_any_point_the_owner_keeps_the_lease_or_is_notified_of_the_loss()
    {
        for (var reading = 1; reading <= 40; reading++)
        {
            var time = new PausingTime(clock, reading);
            using var owner = new LeaseOwner(cluster, time, "a", $"lease{reading}");
            try
            {
                Assert.True(await owner.AcquireAsync());
            }
            catch (LeaseException)
            {
                // The pause came before the owner had the lease.
                continue;
            }

            await PassUntilAsync(() => time.HasPaused);
            await PassUntilAsync(() => owner.Losses.Count == 1 || owner.Lease.CheckLease());
        }
    }

    [Fact]
    public async Task A_lease_is_lost_when_its_key_is_deleted()
    {
        Assert.True(await first.AcquireAsync());
        cluster.Delete(cluster.Keys.Single());
        await PassUntilAsync(() => first.Losses.Count == 1);
        Assert.False(first.Lease.CheckLease());
    }

    [Fact]
    public async Task A_released_lease_reports_no_loss()
    {
        Assert.True(await first.AcquireAsync());
        Assert.True(await first.Lease.Release());
        Assert.True(await second.AcquireAsync());
        await PassAsync(LeaseOwner.HeartbeatTimeout * 2);
        Assert.Empty(first.Losses);
    }

    [Fact]
    public async Task An_acquisition_succeeds_by_retrying_after_lost_responses()
    {
        var lost = 0;
        cluster.LosesAnswer = request => request.Method == HttpMethod.Put && lost++ < 2;
        var acquiring = first.AcquireAsync();
        await PassUntilAsync(() => acquiring.IsCompleted);
        Assert.True(await acquiring);
        Assert.False(await second.AcquireAsync());
    }

    [Fact]
    public async Task An_acquisition_that_times_out_throws_and_leaves_the_lease_free()
    {
        cluster.LosesAnswer = request => request.Method == HttpMethod.Put;
        var acquiring = first.AcquireAsync();
        await PassUntilAsync(() => acquiring.IsCompleted);
        await Assert.ThrowsAsync<LeaseTimeoutException>(() => acquiring);
        Assert.False(first.Lease.CheckLease());
        cluster.LosesAnswer = _ => false;
        await PassUntilAsync(() => cluster.Keys.Count == 0);
        Assert.True(await second.AcquireAsync());
    }

    [Fact]
    public async Task A_refused_lease_request_throws_instead_of_returning_false()
    {
        using var refusing = new UnauthorizedHandler();
        using var owner = new LeaseOwner(refusing, clock);
        var failure = await Assert.ThrowsAsync<LeaseException>(owner.AcquireAsync);
        Assert.Contains("token", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_release_during_an_acquisition_frees_the_lease()
    {
        var held = new TaskCompletionSource();
        cluster.Holds = request => request.Method == HttpMethod.Put ? held.Task : Task.CompletedTask;
        var acquiring = first.AcquireAsync();
        var releasing = first.Lease.Release();
        held.SetResult();
        Assert.True(await acquiring);
        Assert.True(await releasing);
        Assert.False(first.Lease.CheckLease());
        Assert.True(await second.AcquireAsync());
    }

    [Fact]
    public async Task Long_lease_names_that_differ_only_at_the_end_do_not_collide()
    {
        var path = "app-singleton-akka://app/user/" + new string('x', 5000);
        using var one = new LeaseOwner(cluster, clock, "a", path + "1");
        using var other = new LeaseOwner(cluster, clock, "b", path + "2");
        Assert.True(await one.AcquireAsync());
        Assert.True(await other.AcquireAsync());
        Assert.True(await first.AcquireAsync());
        Assert.Equal("app@a:1", cluster.ValueOf("akka-lease/app-akka-sbr"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task No_two_owners_hold_the_lease_at_once_under_random_faults(int seed)
    {
        // Each owner has its own connections and its own clock. Some clocks run slower than the cluster's, and some faster.
        var random = new Random(seed);
        var hosts = Enumerable.Range(0, 3)
            .Select(number => new OwnerHost($"owner{number}", new ManualTime(), 0.95 + (number * 0.05), new Wire(cluster, seed + number)))
            .ToArray();
        var running = hosts.Select(host => host.Start()).ToArray();
        var believed = 0;
        for (var moment = 0; moment < 5000; moment++)
        {
            var chosen = random.Next(hosts.Length);
            switch (random.Next(100))
            {
                case < 60:
                    _ = running[chosen].AcquireAsync();
                    break;
                case 60:
                    _ = running[chosen].Lease.Release();
                    break;
                case 61:
                    running[chosen].Dispose();
                    running[chosen] = hosts[chosen].Start();
                    break;
                case < 66:
                    hosts[chosen].Wire.LossRate = new[] { 0, 0.2, 0.9, 1 }[random.Next(4)];
                    break;
            }

            clock.Advance(Step);
            foreach (var host in hosts)
            {
                host.Clock.Advance(Step * host.Rate);
            }

            await Task.Yield();
            var holders = running.Count(owner => owner.Lease.CheckLease());
            Assert.True(holders <= 1, $"{holders} owners at moment {moment}");
            believed += holders;
        }

        Assert.NotEqual(0, believed);
        Array.ForEach(running, owner => owner.Dispose());
    }

    private async Task PassUntilAsync(Func<bool> condition)
    {
        for (var passed = TimeSpan.Zero; !condition(); passed += Step)
        {
            Assert.True(passed < TimeSpan.FromMinutes(5), "it did not come in five minutes");
            await PassAsync(Step);
        }
    }

    /// <summary>Advances the clock, and lets the tasks that wait for it continue.</summary>
    private async Task PassAsync(TimeSpan time)
    {
        for (; time > TimeSpan.Zero; time -= Step)
        {
            clock.Advance(Step);
            await Task.Delay(1);
        }
    }

    /// <summary>A cluster that asks for a token.</summary>
    private sealed class UnauthorizedHandler : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage(HttpStatusCode.Unauthorized)
            {
                Headers = { { "Keva-Node", "stand-in" } },
                Content = new StringContent("""{"error":"The cluster asks for a token.","code":"unauthenticated"}"""),
            });
    }

    /// <summary>The clock of a process that is suspended right after it has read the clock a given number of times.</summary>
    private sealed class PausingTime(ManualTime time, int readings) : TimeProvider
    {
        private int left = readings;

        public bool HasPaused => Volatile.Read(ref left) <= 0;

        public override long TimestampFrequency => time.TimestampFrequency;

        public override long GetTimestamp()
        {
            var now = time.GetTimestamp();
            if (Interlocked.Decrement(ref left) == 0)
            {
                time.Skip(LeaseOwner.HeartbeatTimeout);
            }

            return now;
        }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            time.CreateTimer(callback, state, dueTime, period);
    }

    private sealed record OwnerHost(string Name, ManualTime Clock, double Rate, Wire Wire)
    {
        public LeaseOwner Start() => new(Wire, Clock, Name);
    }

    /// <summary>One owner's connection to the cluster. The connection loses requests and answers.</summary>
    private sealed class Wire(HttpMessageHandler cluster, int seed) : DelegatingHandler(cluster)
    {
        private readonly Random random = new(seed);

        /// <summary>The loss rate, from 0 to 1.</summary>
        public double LossRate { get; set; }

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            MaybeThrow();
            var answer = await base.SendAsync(request, cancellationToken);
            MaybeThrow();
            return answer;
        }

        private void MaybeThrow()
        {
            lock (random)
            {
                if (random.NextDouble() < LossRate)
                {
                    throw new HttpRequestException("lost");
                }
            }
        }
    }
}
