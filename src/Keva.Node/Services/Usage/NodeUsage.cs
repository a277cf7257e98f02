using Keva.Api;
using Keva.Node.Memory;
using Keva.Node.Memory.Usage;
using Keva.Node.Services.Access;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Node.Services.Usage;

/// <summary>What the clients of this node's ports use. Any thread may use this class.</summary>
internal sealed class NodeUsage
{
    public const int MaxSlowRequests = 20;

    private static readonly TimeSpan MeasuringTime = TimeSpan.FromSeconds(1);

    private readonly TimeProvider clock;
    private readonly Lock gate = new();
    private readonly Queue<SlowRequestModel> slow = new();
    private volatile HotKeys? hotKeys;
    private Task<(CallerModel[], HotKeyModel[])>? measuring;

    /// <param name="logger">Logs the requests that are refused because of their token.</param>
    public NodeUsage(TimeProvider clock, int maxWatches = MemoryBudgets.MinWatches, ILogger? logger = null)
    {
        this.clock = clock;
        Watches = Callers.Share(Resource.Watches, maxWatches, maxWatches / 10);
        Refusals = new RefusalLog(logger ?? NullLogger.Instance, clock);
    }

    public Callers Callers { get; } = new();

    /// <summary>Also counts the waits for locks, and for a change of one key.</summary>
    public SharedLimit Watches { get; }

    public RefusalLog Refusals { get; }

    /// <summary>Null while nobody looks.</summary>
    public HotKeys? HotKeys => hotKeys;

    public SlowRequestModel[] SlowRequests
    {
        get
        {
            lock (gate)
            {
                return [.. slow];
            }
        }
    }

    public void AddSlowRequest(Caller caller, string method, string route, string folder, int status, TimeSpan time)
    {
        lock (gate)
        {
            slow.Enqueue(
                new(clock.GetUtcNow(), "", caller.Token, caller.Address, method, route, folder, status, (long)time.TotalMilliseconds));
            if (slow.Count > MaxSlowRequests)
            {
                slow.Dequeue();
            }
        }
    }

    /// <summary>Watches the requests for a second. Calls during that second share the result.</summary>
    public Task<(CallerModel[] Callers, HotKeyModel[] HotKeys)> MeasureAsync()
    {
        lock (gate)
        {
            if (measuring is null || measuring.IsCompleted)
            {
                measuring = MeasureOnceAsync();
            }

            return measuring;
        }
    }

    private async Task<(CallerModel[], HotKeyModel[])> MeasureOnceAsync()
    {
        var began = clock.GetTimestamp();
        var before = Callers.All.ToDictionary(caller => caller, caller => caller.Totals);
        var keys = new HotKeys(new Random(unchecked((int)began)));
        hotKeys = keys;
        await Task.Delay(MeasuringTime, clock);
        hotKeys = null;
        var seconds = clock.GetElapsedTime(began).TotalSeconds;
        return ([.. Callers.All.Select(ModelOf)], keys.Top(seconds));

        CallerModel ModelOf(Caller caller)
        {
            var now = caller.Totals;
            var then = before.GetValueOrDefault(caller);
            return new CallerModel(
                caller.Token,
                caller.Address,
                RateOf(now.Requests - then.Requests),
                RateOf(now.Bytes - then.Bytes),
                RateOf(now.Refusals - then.Refusals),
                now.Refusals,
                caller.Held(Resource.Connections),
                caller.Held(Resource.Watches));
        }

        long RateOf(long count) => (long)Math.Ceiling(count / seconds);
    }
}
