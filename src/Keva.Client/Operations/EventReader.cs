using System.Globalization;
using Keva.Api;
using Keva.Client.Requests;
using Keva.Client.Watching;

namespace Keva.Client.Operations;

/// <summary>
/// Reads the events of the cluster, and switches to the next node if the current node fails. All nodes derive event ids from their wall
/// clocks, so the next node can continue after the last id that the previous node sent.
/// </summary>
internal sealed class EventReader(Requester requester, long? since) : IAsyncDisposable
{
    private readonly NodeEventStream<ClusterEventModel> events = new(requester, ApiJson.Default.ClusterEventModel);
    private long? known = since;

    public async ValueTask<KevaClusterEvent> ReadAsync(CancellationToken cancellation)
    {
        while (true)
        {
            if (!events.IsOpen)
            {
                var path = "/v1/cluster/events" + (known is { } last ? string.Create(CultureInfo.InvariantCulture, $"?since={last}") : "");

                // Event ids are based on the time, so the current time can serve as the last known id. If the connection ends before its
                // first event, the next connection continues from this time and misses nothing.
                known ??= requester.Clock.GetUtcNow().ToUnixTimeMilliseconds();
                await events.OpenAsync(new NodeRequest("cluster.watch", HttpMethod.Get, path), cancellation).ConfigureAwait(false);
            }

            if (await events.MoveNextAsync().ConfigureAwait(false))
            {
                var next = events.Current.Data.ToPublic(events.Current.EventType);
                known = next.Id > 0 ? next.Id : known;
                return next;
            }
        }
    }

    public ValueTask DisposeAsync() => events.DisposeAsync();
}
