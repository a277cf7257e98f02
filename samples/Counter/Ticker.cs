using System.Text;
using Akka.Actor;
using Akka.Event;
using Keva.Node.Gateway;
using Keva.Store.Commands;

namespace Counter;

/// <summary>Counts up once a second. Akka.NET runs this actor in one process, and Keva keeps the count when the actor moves.</summary>
internal sealed class Ticker : ReceiveActor, IWithTimers
{
    private const string Tick = "tick";

    private static readonly byte[] Key = "count"u8.ToArray();

    private readonly ILoggingAdapter log = Context.GetLogger();
    private readonly IKeyValueStore store;

    public Ticker(IKeyValueStore store)
    {
        this.store = store;
        ReceiveAsync<string>(_ => CountAsync());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => ScheduleTick();

    private void ScheduleTick() => Timers.StartSingleTimer(Tick, Tick, TimeSpan.FromSeconds(1));

    private async Task CountAsync()
    {
        // The store returns failures, and does not throw. For example, a write fails while the cluster has no leader.
        var outcome = await store.TransactAsync(Transaction.Of(TransactionStep.Increment(Key, 1)));
        if (outcome.Error is { } error)
        {
            log.Warning("This tick may not have counted: {0}", error.Message);
        }
        else
        {
            log.Info("The count is {0}.", Encoding.UTF8.GetString(outcome.Transaction!.Steps[0].Value.Span));
        }

        ScheduleTick();
    }
}
