using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Keva.Client;
using Keva.Client.Requests;
using Keva.Node.Hosting;
using Keva.Tests.Node.Http;

namespace Keva.Tests.Client;

/// <summary>How the client handles nodes that do not answer.</summary>
public sealed class NodeFailureTests
{
    private const string Nobody = "http://127.0.0.1:1";

    /// <summary>A timeout for clients that get no answer.</summary>
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task The_client_fails_over_to_the_next_node()
    {
        await using var gateway = await TestGateway.StartAsync();
        await using var keva = new KevaClient($"{Nobody}, {gateway.Client.BaseAddress}");

        Assert.True(await keva.SetAsync("a", "1") > 0);
        Assert.Equal("1", (await keva.GetAsync("a"))?.Text);
    }

    /// <summary>.NET reports a reset with one of several exceptions, depending on the moment at which the reset arrives.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_client_fails_over_when_a_node_resets_a_new_connection(bool isOnCallingThread)
    {
        await using var gateway = await TestGateway.StartAsync();
        using var dying = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        dying.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        dying.Listen();
        new Thread(() => ResetAllConnections(dying)) { IsBackground = true }.Start();

        for (var attempt = 0; attempt < 200; attempt++)
        {
            await using var client = new KevaClient($"http://{dying.LocalEndPoint}, {gateway.Client.BaseAddress}");
            Assert.Null(await (isOnCallingThread ? client.OnCallingThread() : client).GetAsync("a"));
        }

        static void ResetAllConnections(Socket listener)
        {
            try
            {
                while (true)
                {
                    listener.Accept().Close(timeout: 0);
                }
            }
            catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
            {
                // The test is over.
            }
        }
    }

    [Fact]
    public async Task A_bare_socket_error_counts_as_no_answer()
    {
        using var nodes = new FakeNodeHandler((_, _) => throw new SocketException((int)SocketError.NotConnected));
        await using var keva = nodes.CreateClient(timeout: Short);

        Assert.Equal(KevaException.NoAnswer, (await Assert.ThrowsAsync<KevaException>(() => keva.GetAsync("a"))).Code);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_client_fails_over_to_discovered_members_when_its_configured_nodes_are_down(bool listsNoneAtFirst)
    {
        var asked = new ConcurrentQueue<string>();
        var isDead = false;
        using var nodes = new FakeNodeHandler((request, _) =>
        {
            asked.Enqueue(request.RequestUri!.GetLeftPart(UriPartial.Authority));
            return isDead && request.RequestUri.Host == "host1"
                ? throw new HttpRequestException("dead")
                : Task.FromResult(FakeNodeHandler.Json("""{"revision":1}"""));
        });
        await using var keva = nodes.CreateClient();
        if (listsNoneAtFirst)
        {
            await keva.SetAsync("a", "0");
            asked.Clear();
        }

        nodes.Members =
            """[{"id":"1","name":"a","role":"leader","status":"up","http_address":"host1:3800","tls":"off"},{"id":"2","name":"b","role":"voter","status":"up","http_address":"host2:3800","tls":"required"}]""";
        await keva.SetAsync("a", "1");
        isDead = true;
        await keva.SetAsync("a", "2");
        await keva.SetAsync("a", "3");

        Assert.Equal(["http://host1:3800", "http://host1:3800", "https://host2:3800", "https://host2:3800"], asked);
    }

    [Fact]
    public async Task An_attempt_at_a_hanging_node_times_out_early_enough_to_try_the_next_node()
    {
        var time = new ManualTime();
        var isAsked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var nodes = new FakeNodeHandler(async (request, cancellation) =>
        {
            if (request.RequestUri!.Host == "host1")
            {
                isAsked.SetResult();
                await Task.Delay(Timeout.Infinite, cancellation);
            }

            return FakeNodeHandler.Json("""{"revision":1}""");
        });

        // With a longer timeout, the first attempt would end after 3 s in any case.
        await using var keva = nodes.CreateClient("http://host1:3800,http://host2:3800", time, TimeSpan.FromSeconds(3));
        var set = keva.SetAsync("a", "1");
        await isAsked.Task.WaitAsync(Deadline);

        time.Jump(TimeSpan.FromSeconds(1));

        Assert.Equal(1, await set.WaitAsync(Deadline));
    }

    [Fact]
    public async Task Queued_reads_time_out_together_instead_of_in_sequence()
    {
        using var nodes = new FakeNodeHandler(async (_, cancellation) =>
        {
            await Task.Delay(Timeout.Infinite, cancellation);
            throw new InvalidOperationException();
        });
        await using var keva = nodes.CreateClient(timeout: Short);
        var began = Stopwatch.GetTimestamp();
        var reads = Enumerable.Range(0, 1_000).Select(number => keva.GetAsync($"{number}")).ToArray();

        foreach (var read in reads)
        {
            Assert.Equal(KevaException.NoAnswer, (await Assert.ThrowsAsync<KevaException>(() => read)).Code);
        }

        // In sequence, the calls would take 250 times as long as a single call.
        Assert.InRange(Stopwatch.GetElapsedTime(began), TimeSpan.FromMilliseconds(450), TimeSpan.FromSeconds(20));
    }

    [Fact]
    public async Task A_call_throws_NoAnswer_after_its_timeout()
    {
        await using var keva = new KevaClient(new KevaClientOptions { Addresses = Nobody, Timeout = TimeSpan.FromMilliseconds(200) });
        var began = Stopwatch.GetTimestamp();

        var failure = await Assert.ThrowsAsync<KevaException>(() => keva.GetAsync("a"));

        Assert.Equal((KevaException.NoAnswer, 0), (failure.Code, failure.Status));
        Assert.InRange(Stopwatch.GetElapsedTime(began), TimeSpan.FromMilliseconds(150), TimeSpan.FromSeconds(10));
    }

    [Fact]
    public async Task A_response_from_a_server_other_than_Keva_is_rejected()
    {
        using var outsider = new FakeNodeHandler((_, _) =>
            Task.FromResult(new HttpResponseMessage(HttpStatusCode.OK) { Content = new StringContent("<html>") }));
        await using var keva = outsider.CreateClient(timeout: Short);

        Assert.Contains(
            "is not a Keva node", (await Assert.ThrowsAsync<KevaException>(() => keva.GetAsync("a"))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_error_names_the_node_and_the_reason()
    {
        // The reason is known only if a real connection attempt ends by itself. So the time runs out, but no timer fires.
        var time = new ManualTime();
        using var real = new HttpMessageInvoker(ClientSettings.Resolve(new KevaClientOptions { Addresses = Nobody }).CreateHandler());
        using var network = new FakeNodeHandler((request, cancellation) =>
        {
            time.Skip(Short);
            return real.SendAsync(request, cancellation);
        });
        await using var keva = network.CreateClient(Nobody, time, Short);

        Assert.StartsWith(
            "No node answers at http://127.0.0.1:1/ (",
            (await Assert.ThrowsAsync<KevaException>(() => keva.GetAsync("a"))).Message,
            StringComparison.Ordinal);
    }

    /// <summary>The first node refuses each request, and the second one leaves them without an answer.</summary>
    [Fact]
    public async Task After_a_refusal_and_a_broken_connection_a_read_throws_the_refusal_but_a_write_throws_NoAnswer()
    {
        var time = new ManualTime();
        var attempts = 0;
        using var nodes = new FakeNodeHandler((request, _) =>
        {
            // Each call has time for exactly two attempts.
            time.Skip(++attempts % 2 == 0 ? Short : TimeSpan.Zero);
            return request.RequestUri!.Host == "host2"
                ? throw new HttpRequestException("the connection broke")
                : Task.FromResult(FakeNodeHandler.Refusal(HttpStatusCode.ServiceUnavailable, "no_leader"));
        });
        foreach (var addresses in new[] { "http://host1:3800,http://host2:3800", "http://host2:3800,http://host1:3800" })
        {
            await using var keva = nodes.CreateClient(addresses, time, Short);

            Assert.Equal("no_leader", (await Assert.ThrowsAsync<KevaException>(() => keva.ListPageAsync(new KevaRange()))).Code);
            Assert.Equal(KevaException.NoAnswer, (await Assert.ThrowsAsync<KevaException>(() => keva.SetAsync("a", "1"))).Code);
        }
    }

    [Fact]
    public async Task A_key_that_is_too_long_for_a_url_is_refused_at_once()
    {
        using var nodes = new FakeNodeHandler((_, _) => Task.FromResult(new HttpResponseMessage(HttpStatusCode.RequestUriTooLong)));
        await using var keva = nodes.CreateClient();

        Assert.Equal("key_too_large", (await Assert.ThrowsAsync<KevaException>(() => keva.GetAsync("a"))).Code);
    }

    [Theory]
    [InlineData("""{"succeeded":true,"revision":1,"results":[{"val":"1","revision":1}]}""")]
    [InlineData("""{"succeeded":true,"revision":1,"results":[{"val":"1","revision":1},{"val":""")]
    [InlineData("<html>")]
    public async Task All_reads_of_a_batch_fail_if_the_response_is_incomplete(string answer)
    {
        var gate = new TaskCompletionSource();
        using var nodes = new FakeNodeHandler(async (request, _) =>
        {
            await gate.Task;
            return request.Method == HttpMethod.Get ? FakeNodeHandler.Node(new StringContent("1")) : FakeNodeHandler.Json(answer);
        });
        await using var keva = nodes.CreateClient(clock: new ManualTime());
        var reads = Enumerable.Range(0, 30).Select(_ => keva.GetAsync("a")).ToArray();

        gate.SetResult();

        Assert.All(reads[4..], read => Assert.Equal(
            KevaException.NoAnswer,
            Assert.ThrowsAsync<KevaException>(() => read).WaitAsync(TimeSpan.FromSeconds(20)).GetAwaiter().GetResult().Code));
    }

    [Fact]
    public async Task A_write_whose_response_was_lost_is_applied_once()
    {
        await using var gateway = await TestGateway.StartAsync();
        using var real = new HttpMessageInvoker(new SocketsHttpHandler { UseProxy = false });
        var isLost = true;
        using var network = new FakeNodeHandler(async (request, cancellation) =>
        {
            var answer = await real.SendAsync(request, cancellation);
            isLost = !isLost;
            return isLost ? answer : throw new HttpRequestException("the connection broke");
        });
        await using var keva = network.CreateClient(gateway.Client.BaseAddress!.ToString());

        for (var i = 0; i < 5; i++)
        {
            var revision = await keva.TrySetAsync("count", $"{i}", (await keva.GetAsync("count"))?.Revision ?? 0);
            Assert.NotNull(revision);
        }

        Assert.Equal("4", Encoding.UTF8.GetString(gateway.Service["count"]!));
    }

    [Fact]
    public async Task The_call_timeout_cuts_the_retry_backoff_short()
    {
        var time = new ManualTime();
        using var nodes =
            new FakeNodeHandler((_, _) => Task.FromResult(FakeNodeHandler.Refusal(HttpStatusCode.ServiceUnavailable, "no_leader")));
        await using var keva = nodes.CreateClient(clock: time, timeout: TimeSpan.FromSeconds(1.2));

        // Without the test's synchronization context, each attempt runs inside Advance. The pause after 1.12 s would last 0.5 s.
        var failure = await Task.Run(() =>
        {
            var deleting = Assert.ThrowsAsync<KevaException>(() => keva.DeleteAsync("a"));
            time.Advance(TimeSpan.FromSeconds(1.2));
            return deleting.WaitAsync(TimeSpan.FromSeconds(30));
        });

        Assert.Equal("no_leader", failure.Code);
    }

    [Fact]
    public async Task A_session_is_lost_for_good_after_its_time_to_live_without_renewal()
    {
        var time = new ManualTime();
        var isCutOff = false;
        using var nodes = new FakeNodeHandler((_, _) => isCutOff
            ? throw new HttpRequestException("cut off")
            : Task.FromResult(FakeNodeHandler.Json("""{"id":"00000000000000000000000000000001","ttl":10}""")));
        await using var keva = nodes.CreateClient(clock: time);
        await using var session = await keva.OpenSessionAsync(TimeSpan.FromSeconds(10));

        await AdvanceAsync(time, TimeSpan.FromSeconds(30));
        Assert.False(session.LostToken.IsCancellationRequested);

        isCutOff = true;
        await AdvanceAsync(time, TimeSpan.FromSeconds(7));
        Assert.False(session.LostToken.IsCancellationRequested);
        await AdvanceAsync(time, TimeSpan.FromSeconds(4));
        Assert.True(session.LostToken.IsCancellationRequested);
        isCutOff = false;
        await AdvanceAsync(time, TimeSpan.FromSeconds(20));
        Assert.True(session.LostToken.IsCancellationRequested);
    }

    [Fact]
    public async Task A_lock_has_no_time_left_immediately_after_a_long_process_pause()
    {
        var time = new ManualTime();
        using var nodes = new FakeNodeHandler((request, _) =>
            Task.FromResult(FakeNodeHandler.Json(
                request.RequestUri!.AbsolutePath.StartsWith("/v1/locks/", StringComparison.Ordinal)
                    ? """{"fence":7}"""
                    : """{"id":"00000000000000000000000000000001"}""")));
        await using var keva = nodes.CreateClient(clock: time);
        await using var held = await keva.AcquireLockAsync("a");
        Assert.Equal(TimeSpan.FromSeconds(15), held.TimeLeft);

        time.Skip(TimeSpan.FromSeconds(20));

        Assert.Equal(TimeSpan.Zero, held.TimeLeft);
    }

    /// <summary>The kernel's uptime counts the time in which the machine was suspended.</summary>
    [Fact]
    public void The_session_clock_includes_the_time_that_the_machine_was_suspended()
    {
        if (OperatingSystem.IsLinux())
        {
            var clock = NodeResources.BootClock;
            TimeSpan Uptime() =>
                TimeSpan.FromSeconds(double.Parse(File.ReadAllText("/proc/uptime").Split(' ')[0], CultureInfo.InvariantCulture));

            var before = Uptime();
            var now = clock.GetElapsedTime(0);

            Assert.InRange(now, before, Uptime() + TimeSpan.FromMilliseconds(20));
        }
    }

    [Fact]
    public async Task A_watch_interrupted_within_a_revision_delivers_each_change_exactly_once()
    {
        string[] streams =
        [
            "id: 3\n\nevent: set\ndata: {\"key\":\"a\",\"revision\":4,\"val\":\"1\"}\n\n",
            "id: 3\n\nevent: set\ndata: {\"key\":\"a\",\"revision\":4,\"val\":\"1\"}\n\nid: 4\nevent: delete\n"
            + "data: {\"key\":\"b\",\"revision\":4}\n\n",
            "id: 4\n\nid: 9\n\n|id: 10\nevent: expire\ndata: {\"key\":\"c\",",
            "id: 9\n\nid: 10\nevent: expire\ndata: {\"key\":\"c\",\"revision\":10}\n\n",
        ];
        var asked = new List<string>();
        using var nodes = new FakeNodeHandler((request, _) =>
        {
            asked.Add(request.RequestUri!.Query);
            return Task.FromResult(FakeNodeHandler.Node(new StreamContent(new ChunkedBody(streams[asked.Count - 1].Split('|')))));
        });
        await using var keva = nodes.CreateClient();

        var changes = await keva.WatchAsync("p/").Take(3).ToArrayAsync();

        Assert.Equal(
            [(KevaChangeKind.Set, "a", 4, false), (KevaChangeKind.Deleted, "b", 4, true), (KevaChangeKind.Expired, "c", 10, true)],
            changes.Select(change => (change.Kind, change.Key, change.Revision, change.IsLastOfRevision)));
        Assert.Equal(["?prefix=p%2F", "?prefix=p%2F&since=3", "?prefix=p%2F&since=4", "?prefix=p%2F&since=9"], asked);
    }

    /// <summary>Comes in chunks, as over a network.</summary>
    private sealed class ChunkedBody(string[] chunks) : MemoryStream
    {
        private int next;

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            ValueTask.FromResult(next < chunks.Length ? Encoding.UTF8.GetBytes(chunks[next++], buffer.Span) : 0);
    }

    /// <summary>Advances the clock in steps, so that tasks woken by one timer continue before the next timer fires.</summary>
    private static async Task AdvanceAsync(ManualTime time, TimeSpan duration)
    {
        var step = TimeSpan.FromMilliseconds(500);
        for (var passed = TimeSpan.Zero; passed < duration; passed += step)
        {
            time.Advance(step);
            for (var i = 0; i < 20; i++)
            {
                await Task.Yield();
            }
        }
    }
}
