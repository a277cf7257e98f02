using Keva.Client.Routing;

namespace Keva.Client.Requests.Writes;

/// <summary>
/// Sends writes to <c>/v1/storage/batch</c>, one transaction on each line. The writes share only their first attempt. Each write has its
/// own idempotency key and its own log entry, so the writes may be in any Raft groups.
/// </summary>
internal sealed class LineSender(Requester requester, KeyRequests keys, KeyGroup? group)
{
    /// <summary>Begins after a refusal, as from a proxy that does not allow the route.</summary>
    public RefusalPause Pause { get; } = new(requester.Clock);

    /// <summary>Never throws. The task ends with the first answers, so that a slow write does not hold up the next batch.</summary>
    public Task SendAsync(List<WaitingWrite> writes)
    {
        if (writes.Count == 0)
        {
            return Task.CompletedTask;
        }

        if (writes.Count == 1)
        {
            return writes[0].SendAloneAsync();
        }

        List<Task> requests = [];
        var request = new LineRequest(requester, group, Pause);
        foreach (var write in writes)
        {
            var line = new Line(write, requester, keys);
            if (BatchLines.LengthOf(line.Call.Request) > BatchLines.MaxBytes)
            {
                _ = write.SendAloneAsync();
                continue;
            }

            if (!request.HasRoomFor(line))
            {
                requests.Add(request.SendAsync());
                request = new LineRequest(requester, group, Pause);
            }

            request.Add(line);
        }

        requests.Add(request.SendAsync());
        return Task.WhenAll(requests);
    }
}
