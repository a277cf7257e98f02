using Akka.Actor;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Placement.Replicas;

namespace Keva.Node.Placement.Moves;

/// <summary>Runs the node's <see cref="Mover"/>. It exists only in a cluster with a layout.</summary>
internal sealed class MoverActor : ReceiveActor, IWithTimers
{
    private const int MaxPageBytes = 256 * 1024;

    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(250);

    private readonly SpaceReplicaSetup setup;
    private readonly Mover mover;

    public MoverActor(SpaceReplicaSetup setup, SpaceHealthMonitor health)
    {
        this.setup = setup;
        var requests = new MoverRequests(Send);
        var pageBytes = (int)Math.Min(setup.Raft.MaxAppendBytes, MaxPageBytes);
        mover = new Mover(requests, pageBytes, space => health.Evaluate(space, setup.Views.Current).HasMajority == true)
        {
            EmptyRetention = setup.Groups.Store.EmptyGroupLifetime,
        };
        Receive<CheckSpace>(_ => Tick());
        Receive<MoverAnswer>(answer =>
        {
            requests.OnAnswer(answer);
            Tick();
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => Tick();

    private void Tick()
    {
        var view = setup.Views.Current;
        var now = setup.Now();
        mover.Tick(setup.Directory.Table, view.Leader == view.Self && view.IsReady, now);
        var wait = mover.NextTick - now is { } soon && soon < TickInterval ? soon : TickInterval;
        Timers.StartSingleTimer(CheckSpace.Instance, CheckSpace.Instance, wait > TimeSpan.Zero ? wait : TimeSpan.FromMilliseconds(1));
    }

    private void Send(long round, string group, object request)
    {
        var self = (IInternalActorRef)Self;
        var gateway = setup.Directory.GatewayOf(setup.Directory.Table.FindGroup(group));
        void Answer(object outcome) => self.Tell(new MoverAnswer(round, group, outcome), ActorRefs.NoSender);
        if (gateway is null)
        {
            Answer(WriteOutcome.Failed(KevaFailure.NoRoute));
        }

        gateway?.Tell(request, new ReplyRef(self.Provider, Answer));
    }
}
