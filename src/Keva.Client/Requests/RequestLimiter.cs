namespace Keva.Client.Requests;

/// <summary>Requests that are likely to be slow together: those of one operation, in one Raft group and one top folder.</summary>
internal readonly record struct Flow(string Operation, string? Group, string? Folder);

/// <summary>How the wait for a place has ended.</summary>
/// <param name="HasPlace">If true, the caller must call <see cref="RequestLimiter.Leave"/>.</param>
/// <param name="WasCrowded">Whether the request has waited while the cluster served or refused other requests of its flow.</param>
internal readonly record struct Admission(bool HasPlace, bool WasCrowded)
{
    /// <summary>Whether the cluster has lately refused requests of the flow for lack of capacity.</summary>
    public bool IsThrottled { get; init; }
}

/// <summary>
/// Limits the requests in flight, and so the connections. Waiting flows take turns. Above the limit lies a reserve of half the limit, for
/// flows with few requests. So neither a burst nor a stopped space holds up the other calls. Any thread may use this class.
/// </summary>
/// <param name="sheds">Whether a request fails early if the cluster cannot serve it in time.</param>
internal sealed class RequestLimiter(int limit, bool sheds, TimeProvider clock)
{
    /// <summary>A flow may use the reserve while it has fewer requests in flight.</summary>
    public const int FewRequests = 4;

    // A request with less time than this many usual answers would probably end with an unknown outcome.
    private const double MinLatenciesLeft = 1.5;

    private readonly Lock gate = new();
    private readonly Dictionary<Flow, FlowState> flows = [];
    private readonly long created = clock.GetTimestamp();

    // The flows with waiting requests.
    private readonly LinkedList<FlowState> turns = [];
    private int inFlight;

    private bool IsFull => inFlight - limit >= limit / 2;

    private TimeSpan Now => clock.GetElapsedTime(created);

    /// <summary>Waits for a place.</summary>
    /// <param name="left">What is left of the call's timeout.</param>
    public ValueTask<Admission> EnterAsync(Flow flow, TimeSpan left, TimeSpan timeout, CancellationToken cancellation)
    {
        FlowState? state;
        LinkedListNode<Waiter> waiter;
        lock (gate)
        {
            if (!flows.TryGetValue(flow, out state))
            {
                state = new FlowState(flow);
                flows.Add(flow, state);
            }

            var now = Now;
            if (HasPlaceFor(state))
            {
                Count(state, 1);
                return ValueTask.FromResult(
                    new Admission(HasPlace: true, WasCrowded: false) { IsThrottled = state.Limit.WasLoweredLately(now) });
            }

            state.Backlog ??= new Backlog(now);
            state.Backlog.Advance(now);
            state.Backlog.OnQueued();
            waiter = state.Waiters.AddLast(new Waiter(now - (timeout - left), timeout));
            state.Turn ??= turns.AddLast(state);
        }

        return WaitAsync(state, waiter, left, cancellation);
    }

    /// <param name="duration">How long the request has had its place.</param>
    public void Leave(Flow flow, RequestEnd end, TimeSpan duration)
    {
        lock (gate)
        {
            var now = Now;
            var state = flows[flow];
            state.OnEnded(end, duration, now);
            if (sheds)
            {
                ShedOldest(state, now);
            }

            Count(state, -1);
            while (turns.Count > 0 && !IsFull && turns.FirstOrDefault(HasPlaceFor) is { } next)
            {
                Serve(next, now);
            }
        }
    }

    private async ValueTask<Admission> WaitAsync(
        FlowState state, LinkedListNode<Waiter> waiter, TimeSpan left, CancellationToken cancellation)
    {
        var result = waiter.Value.Result.Task;
        await ((Task)result).WaitAsync(Call.ForTimer(left), clock, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (gate)
        {
            if (!result.IsCompleted)
            {
                state.Backlog!.Advance(Now);
                if (cancellation.IsCancellationRequested)
                {
                    state.Backlog.OnEnded(RequestEnd.Abandoned);
                }

                EndWait(state, waiter, hasPlace: false);
            }
        }

        var admission = await result.ConfigureAwait(false);
        if (!admission.HasPlace)
        {
            cancellation.ThrowIfCancellationRequested();
        }

        return admission;
    }

    private bool HasPlaceFor(FlowState state) =>
        (inFlight < limit || (!IsFull && state.InFlight < FewRequests)) && state.Limit.Allows(state.InFlight);

    private void ShedOldest(FlowState state, TimeSpan now)
    {
        while (state.Waiters.First is { } oldest
            && state.Backlog!.IsOverloaded(state.Waiters.Count, oldest.Value.Began, oldest.Value.Timeout, now)
            && now - oldest.Value.Began > Backlog.MaxWaitShare * oldest.Value.Timeout)
        {
            state.Backlog.OnShed();
            EndWait(state, oldest, hasPlace: false);
        }
    }

    /// <summary>Ends the wait of one request. The flow keeps its turn if that request has too little time left.</summary>
    private void Serve(FlowState state, TimeSpan now)
    {
        var backlog = state.Backlog!;
        backlog.Advance(now);
        var oldest = state.Waiters.First!;
        var isNewestNext = sheds && backlog.ServesNewestFirst(oldest.Value.Began);
        var next = isNewestNext ? state.Waiters.Last! : oldest;

        // A request with most of its time left always goes. Its answer may show that the cluster is fast again.
        var left = next.Value.Timeout - (now - next.Value.Began);
        var isLate = sheds && backlog.IsMoving && left < MinLatenciesLeft * state.Latency && left < next.Value.Timeout / 2;
        if (!isLate)
        {
            turns.Remove(state.Turn!);
            turns.AddLast(state.Turn!);
        }

        EndWait(state, next, hasPlace: !isLate);
    }

    private void EndWait(FlowState state, LinkedListNode<Waiter> waiter, bool hasPlace)
    {
        state.Waiters.Remove(waiter);
        if (state.Waiters.Count == 0)
        {
            turns.Remove(state.Turn!);
            state.Turn = null;
            state.Backlog!.OnEmptied();
        }

        Count(state, hasPlace ? 1 : 0);
        waiter.Value.Result.SetResult(
            new Admission(hasPlace, WasCrowded: state.Backlog!.IsMoving) { IsThrottled = state.Limit.WasLoweredLately(Now) });
    }

    private void Count(FlowState state, int places)
    {
        inFlight += places;
        state.InFlight += places;
        if (state is { InFlight: 0, Turn: null })
        {
            flows.Remove(state.Flow);
        }
    }

    /// <param name="Began">When the application made the call.</param>
    private sealed record Waiter(TimeSpan Began, TimeSpan Timeout)
    {
        public TaskCompletionSource<Admission> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private sealed class FlowState(Flow flow)
    {
        private const double WeightOfLatest = 0.125;

        public Flow Flow => flow;

        public int InFlight { get; set; }

        public AdaptiveLimit Limit { get; } = new();

        /// <summary>A moving average of how long the cluster takes to answer.</summary>
        public TimeSpan Latency { get; private set; }

        /// <summary>Null until a request has had to wait.</summary>
        public Backlog? Backlog { get; set; }

        public LinkedList<Waiter> Waiters { get; } = [];

        public LinkedListNode<FlowState>? Turn { get; set; }

        public void OnEnded(RequestEnd end, TimeSpan duration, TimeSpan now)
        {
            Limit.OnEnded(end, InFlight, now);
            Backlog?.Advance(now);
            Backlog?.OnEnded(end);
            if (end == RequestEnd.Served)
            {
                Latency += WeightOfLatest * (duration - Latency);
            }
        }
    }
}
