using Keva.Client.Routing;

namespace Keva.Client.Requests;

/// <summary>Decides which limit on requests in flight applies to a request.</summary>
internal sealed class RequestLimits(int limit, TimeProvider clock)
{
    // Whatever begins, prolongs or ends a lease has its own places, because a delay may cost a lock or a job.
    private readonly RequestLimiter leases = new(Math.Max(1, limit / 2), clock);

    public RequestLimiter Data { get; } = new(limit, clock);

    public static Flow FlowOf(NodeRequest request, KeyGroup? group)
    {
        var keys = request.Key ?? request.Prefix;
        return new(request.Operation, group?.Name, keys?[..(keys.IndexOf('/', StringComparison.Ordinal) + 1)]);
    }

    /// <summary>Returns null if the request never waits in the client: a long wait, a stream, a probe, or a session's renewal.</summary>
    public RequestLimiter? LimiterOf(NodeRequest request) => request.Operation switch
    {
        _ when request.Wait > TimeSpan.Zero => null,
        "get" or "list" or "set" or "delete" or "transact" or "settle" or "lock.holder" => Data,
        "touch" or "session.begin" or "session.end" or "lock" => leases,
        _ => null,
    };
}
