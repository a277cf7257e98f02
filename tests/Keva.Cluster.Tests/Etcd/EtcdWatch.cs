using Etcdserverpb;
using Grpc.Core;
using Keva.Cluster.Tests.Harness;
using Mvccpb;

namespace Keva.Cluster.Tests.Etcd;

/// <summary>A stream of watches.</summary>
internal sealed class EtcdWatch(AsyncDuplexStreamingCall<WatchRequest, WatchResponse> call) : IDisposable
{
    /// <summary>The answer to the last creation.</summary>
    public WatchResponse Created { get; private set; } = new();

    public Task SendAsync(WatchRequest request) => call.RequestStream.WriteAsync(request);

    public async Task CreateAsync(WatchCreateRequest request)
    {
        await SendAsync(new WatchRequest { CreateRequest = request });
        Created = await NextAsync();
        Assert.True(Created.Created);
    }

    public async Task<WatchResponse> NextAsync()
    {
        Assert.True(await call.ResponseStream.MoveNext().WaitAsync(Eventually.Deadline));
        return call.ResponseStream.Current;
    }

    public async Task<List<Event>> EventsThroughAsync(long revision)
    {
        var events = new List<Event>();
        while (events.Count == 0 || events[^1].Kv.ModRevision < revision)
        {
            var answer = await NextAsync();
            Assert.False(answer.Canceled);
            events.AddRange(answer.Events);
        }

        return events;
    }

    public void Dispose() => call.Dispose();
}
