using Keva.Serf.Members;
using Keva.Serf.Swim;
using Keva.Serf.Wire;

namespace Keva.Serf.Queries;

/// <summary>The queries that this node has sent and whose answers it still collects.</summary>
internal sealed class SentQueries(SerfContext context, MemberTable members, LamportClock clock)
{
    /// <summary>The largest size of a query's message.</summary>
    private const int MaxBytes = 1_024;

    private const double NanosecondsPerMillisecond = 1_000_000;

    private static readonly TimeSpan MaxTimeout = TimeSpan.FromHours(1);

    private readonly Dictionary<QueryId, OpenQuery> open = [];

    /// <summary>Handles the query on this node, which is one of the receivers.</summary>
    public required Action<QueryMessage> HandleLocally { get; init; }

    /// <exception cref="ArgumentException">The query is too long.</exception>
    public QueryId Start(string name, byte[] payload, QueryParameters parameters, IQueryObserver observer)
    {
        var timeout = parameters.Timeout ?? DefaultTimeout();
        if (timeout <= TimeSpan.Zero || timeout > MaxTimeout)
        {
            throw new ArgumentException("the timeout of a query must be longer than zero and at most an hour", nameof(parameters));
        }

        var self = context.Memberlist.Self;
        var query = new QueryMessage(
            clock.Time,
            (uint)context.Random.Next(),
            self.Address,
            self.Port,
            self.Name,
            QueryFilter.Encode(parameters),
            parameters.WantsAcknowledgements ? QueryMessage.AckFlag : 0,
            parameters.RelayFactor,
            (long)(timeout.TotalMilliseconds * NanosecondsPerMillisecond),
            name,
            payload.Length == 0 ? null : payload);
        var encoded = SerfEncoder.Encode(query);
        if (encoded.Length > MaxBytes)
        {
            throw new ArgumentException($"a query may take {MaxBytes} bytes, but this one takes {encoded.Length}", nameof(payload));
        }

        var id = new QueryId(query.LamportTime, query.Id);
        open.Add(id, new OpenQuery(observer, context.Timers.Schedule(timeout, () => Finish(id))));
        HandleLocally(query);
        context.Broadcasts.Queries.Add(encoded);
        return id;
    }

    /// <summary>
    /// Counts the acknowledgement and the answer of each node only once, although relays may deliver copies.
    /// </summary>
    public void OnResponse(QueryResponseMessage response)
    {
        var id = new QueryId(response.LamportTime, response.Id);
        if (!open.TryGetValue(id, out var query))
        {
            return;
        }

        if ((response.Flags & QueryResponseMessage.AckFlag) != 0)
        {
            if (query.Acknowledged.Add(response.From))
            {
                query.Observer.OnAcknowledged(id, response.From);
            }
        }
        else if (query.Answered.Add(response.From))
        {
            query.Observer.OnAnswered(id, response.From, response.Payload ?? []);
        }
    }

    /// <summary>Closes the query. Later answers are ignored.</summary>
    public void Finish(QueryId id)
    {
        if (open.Remove(id, out var query))
        {
            query.Timer.Cancel();
            query.Observer.OnFinished(id, query.Acknowledged.Count, query.Answered.Count);
        }
    }

    private TimeSpan DefaultTimeout() =>
        BroadcastQueue.TransmitLimit(context.Options.QueryTimeoutMultiplier, members.AliveCount) * context.Options.Timing.GossipInterval;

    private sealed class OpenQuery(IQueryObserver observer, ScheduledTimer timer)
    {
        public IQueryObserver Observer { get; } = observer;

        public ScheduledTimer Timer { get; } = timer;

        public HashSet<string> Acknowledged { get; } = new(StringComparer.Ordinal);

        public HashSet<string> Answered { get; } = new(StringComparer.Ordinal);
    }
}
