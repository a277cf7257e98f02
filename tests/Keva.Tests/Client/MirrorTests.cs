using System.Diagnostics;
using System.Text;
using Keva.Client;
using Keva.Client.Mirroring;
using Keva.Testing;
using Microsoft.Extensions.Primitives;

namespace Keva.Tests.Client;

/// <summary>Mirrors of keys that never stop changing.</summary>
public sealed class MirrorTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task If_a_key_changes_during_each_callback_the_stack_does_not_grow()
    {
        await using var node = await KevaTestNode.StartAsync();
        await using var mirror = await node.Client.MirrorAsync("app/");
        List<int> depths = [];
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var subscription = ChangeToken.OnChange(mirror.GetChangeToken, () =>
        {
            depths.Add(new StackTrace().FrameCount);
            if (depths.Count == 50)
            {
                done.SetResult();
                return;
            }

            ChangeAsync().GetAwaiter().GetResult();
        });

        await ChangeAsync();
        await done.Task.WaitAsync(Deadline);

        Assert.InRange(depths.Max() - depths.Min(), 0, 10);

        async Task ChangeAsync() => await mirror.WaitForRevisionAsync(await node.Client.SetAsync("app/a", "1"));
    }

    [Fact]
    public async Task A_subscription_can_end_although_a_change_comes_during_each_callback()
    {
        const int LastCall = 100_000;
        var source = new CancellationTokenSource();
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        IDisposable? subscription = null;
        var calls = 0;
        List<ObservedToken> lastTokens = [];
        subscription = ChangeToken.OnChange(NextToken, () =>
        {
            Change();
            if (++calls == LastCall)
            {
                subscription!.Dispose();
            }
        });

        Change();
        await ended.Task.WaitAsync(Deadline);

        Assert.Equal(LastCall, calls);
        Assert.Equal([true, false], lastTokens.Select(token => token.IsRegistered));

        void Change() => Interlocked.Exchange(ref source, new CancellationTokenSource()).Cancel();

        // ChangeToken.OnChange takes a token before each call, and registers with that token after the call.
        IChangeToken NextToken()
        {
            var token = new PooledChangeToken(ended.SetException, source.Token);
            if (calls < LastCall - 2)
            {
                return token;
            }

            lastTokens.Add(new ObservedToken(token, ended));
            return lastTokens[^1];
        }
    }

    [Fact]
    public async Task A_callback_still_runs_if_its_subscriber_has_seen_the_change_before_the_callback_could_begin()
    {
        using var source = new CancellationTokenSource();
        var called = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var token = new PooledChangeToken(called.SetException, source.Token);
        var registration = token.RegisterChangeCallback(_ => called.SetResult(), state: null);

        // The later registration runs first. It does what ChangeToken.OnChange does if a change comes right after its registration.
        source.Token.Register(() =>
        {
            Assert.True(token.HasChanged);
            registration.Dispose();
        });
        await source.CancelAsync();

        await called.Task.WaitAsync(Deadline);
    }

    [Fact]
    public async Task A_mirror_opens_although_each_list_outlasts_the_history_of_the_node()
    {
        await using var node = await KevaTestNode.StartAsync(["store.history-bytes=64KiB"]);
        await Task.WhenAll(Enumerable.Range(0, 1100).Select(number => node.Client.SetAsync($"app/m{number}", "")));
        var slowPages = new SlowPages(async () =>
        {
            await node.Client.TransactAsync(new()
            {
                Then = [KevaCommand.Set("app/a", "new"), KevaCommand.Delete("app/m0"), KevaCommand.Set("app/z", "new")],
            });
            await node.Client.SetAsync("elsewhere", new byte[100_000]);
        });
        await using var keva = new KevaClient(new KevaClientOptions { Addresses = node.Address, Handler = slowPages, Timeout = Deadline });

        await using var mirror = await keva.MirrorAsync("app/");

        var snapshot = mirror.Snapshot;
        Assert.Equal(("new", null, "new"), (snapshot.Get("app/a")?.Text, snapshot.Get("app/m0")?.Text, snapshot.Get("app/z")?.Text));
        Assert.Equal(1101, snapshot.Count);
        Assert.Equal("later", (await mirror.WaitForRevisionAsync(await node.Client.SetAsync("app/a", "later"))).Get("app/a")?.Text);
    }

    /// <summary>Before each further page of a list: waits for a watch, acts, and waits until the client has read the changes.</summary>
    private sealed class SlowPages(Func<Task> act) : DelegatingHandler(new SocketsHttpHandler { UseProxy = false })
    {
        private readonly TaskCompletionSource watching = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource caughtUp = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var path = request.RequestUri!.PathAndQuery;
            if (path.Contains("after=", StringComparison.Ordinal) && !caughtUp.Task.IsCompleted)
            {
                await watching.Task.WaitAsync(cancellationToken);
                await act();
                await caughtUp.Task.WaitAsync(cancellationToken);
            }

            var response = await base.SendAsync(request, cancellationToken);
            if (path.Contains("/watch", StringComparison.Ordinal) && !watching.Task.IsCompleted)
            {
                response.Content = new StreamContent(
                    new ObservedEvents(await response.Content.ReadAsStreamAsync(cancellationToken), "app/z", caughtUp));
                watching.SetResult();
            }

            return response;
        }
    }

    /// <summary>Signals when the reader has processed the event with this text, and asks for more.</summary>
    private sealed class ObservedEvents(Stream inner, string text, TaskCompletionSource processed) : MemoryStream
    {
        private string seen = "";

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (seen.Contains(text, StringComparison.Ordinal) && seen.EndsWith("\n\n", StringComparison.Ordinal))
            {
                processed.TrySetResult();
            }

            var count = await inner.ReadAsync(buffer, cancellationToken);
            seen += Encoding.UTF8.GetString(buffer.Span[..count]);
            return count;
        }

        protected override void Dispose(bool disposing)
        {
            inner.Dispose();
            base.Dispose(disposing);
        }
    }

    /// <summary>Shows whether a callback was registered, and signals when that callback has returned.</summary>
    private sealed class ObservedToken(IChangeToken inner, TaskCompletionSource returned) : IChangeToken
    {
        public bool IsRegistered { get; private set; }

        public bool ActiveChangeCallbacks => true;

        public bool HasChanged => inner.HasChanged;

        public IDisposable RegisterChangeCallback(Action<object?> callback, object? state)
        {
            IsRegistered = true;
            return inner.RegisterChangeCallback(
                _ =>
                {
                    callback(state);
                    returned.TrySetResult();
                },
                state: null);
        }
    }
}
