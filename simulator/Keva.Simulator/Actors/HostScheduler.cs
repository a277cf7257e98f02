using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Keva.Node.Dispatch;

namespace Keva.Simulator.Actors;

/// <summary>
/// The scheduler of a simulated machine, which runs in virtual time by the machine's clock. Akka creates this object, because the
/// configuration of the actor system names its type.
/// </summary>
internal sealed class HostScheduler(Config config, ILoggingAdapter log) : ActionScheduler(config, log)
{
    private readonly DeterministicHost host = DeterministicHost.Starting;

    public override TimeSpan MonotonicClock => host.Elapsed;

    protected override DateTimeOffset TimeNow => host.TimeProvider.GetUtcNow();

    protected override void Schedule(TimeSpan delay, TimeSpan? interval, Action action, ICancelable? cancelable)
    {
        var due = host.Elapsed + delay;
        ScheduledEntry entry = null!;
        entry = host.ScheduleAt(due, () =>
        {
            if (cancelable is { IsCancellationRequested: true })
            {
                return;
            }

            if (interval is { } period)
            {
                // After a pause of the machine, a repeated timer fires once for all the times that it has missed.
                due += period * (Math.Max(0, (host.Elapsed - due).Ticks / period.Ticks) + 1);
                host.ScheduleAgain(entry, due);
            }

            action();
        });
    }
}
