using Akka.Actor;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Routing;
using Keva.Raft.Membership;

namespace Keva.Node.Membership.Removals;

/// <summary>The parts of a node that a removal needs.</summary>
/// <param name="Views">The main Raft group, as this node sees it.</param>
/// <param name="Spaces">The table of spaces.</param>
/// <param name="Gateway">The gateway of the main Raft group.</param>
/// <param name="Consensus">Removes another member.</param>
/// <param name="Membership">Makes this node leave.</param>
/// <param name="Now">Monotonic time.</param>
internal sealed record RemovalSetup(
    ClusterViewHolder Views, SpaceDirectory Spaces, IActorRef Gateway, IActorRef Consensus, IActorRef Membership, Func<TimeSpan> Now);

/// <summary>Carries out the steps of one <see cref="Removal"/>, answers with a <see cref="RemovalEnded"/>, and stops.</summary>
internal sealed class RemovalActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(100);

    private readonly RemovalSetup setup;
    private readonly RemoveMember request;
    private readonly IActorRef requester;
    private readonly Removal removal;

    // The view at the time of the last write. It may not show a removal that came before that write.
    private ClusterView? outdated;
    private IReadOnlyList<string> spacesAtStake = [];

    // The refusal to report once the mark is taken back.
    private KevaFailure? refused;

    public RemovalActor(RemovalSetup setup, RemoveMember request, IActorRef requester)
    {
        this.setup = setup;
        this.request = request;
        this.requester = requester;
        removal = new Removal(request, setup.Now());
        Receive<Tick>(_ => OnTick());
        Receive<WriteOutcome>(OnWritten);
        Receive<ConfigurationChangeEnded>(ended => End(FailureOf(ended)));
        Receive<LeaveEnded>(ended => End(ended.Problem is { } problem ? FailureOf(problem) : null));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => OnTick();

    private static KevaFailure? FailureOf(ConfigurationChangeEnded ended) => ended.Refusal switch
    {
        ConfigurationRefusal.None => null,
        ConfigurationRefusal.Invalid when ended.Problem == PlacementGuard.StaleTable =>
            new KevaFailure(KevaError.ChangeUnderWay, $"The member was not removed: {ended.Problem}."),
        ConfigurationRefusal.Invalid => new KevaFailure(KevaError.BadRequest, $"This change is not possible: {ended.Problem}."),
        ConfigurationRefusal.NotLeader => new KevaFailure(KevaError.NoLeader, "No leader was found in time; nothing was changed."),
        ConfigurationRefusal.DiskFull => new KevaFailure(KevaError.DiskFull, "The leader's disk takes no writes; nothing was changed."),
        ConfigurationRefusal.Stopping => new KevaFailure(KevaError.Stopping, "The leader is stopping; try again."),
        ConfigurationRefusal.ChangeUnderWay =>
            new KevaFailure(KevaError.ChangeUnderWay, "Another change of the members is under way, and did not end in time."),
        ConfigurationRefusal.TimedOut =>
            new KevaFailure(KevaError.OutcomeUnknown, "The change may have begun, and may still take effect; check the list of members."),
        _ => throw new ArgumentOutOfRangeException(nameof(ended), ended.Refusal, "a refusal without a sentence"),
    };

    private void OnTick()
    {
        var table = setup.Views.WasReady ? setup.Spaces.Table : null;
        var view = setup.Views.Current;
        switch (ReferenceEquals(view, outdated) ? new RemovalStep.Wait() : removal.Next(setup.Views.Evaluate(view), table, setup.Now()))
        {
            case RemovalStep.Wait:
                Timers.StartSingleTimer(nameof(Tick), new Tick(), TickInterval);
                break;
            case RemovalStep.Refuse refusal:
                End(refusal.Failure);
                break;
            case RemovalStep.Cancelled:
            case RemovalStep.Remove when request.OnlyDrains:
                End(null);
                break;
            case RemovalStep.Write write:
                setup.Gateway.Tell(new ClientWrite(write.Change, WriteRouting.Forward));
                break;
            case RemovalStep.Remove when request.Name is null:
                setup.Membership.Tell(new LeaveCluster { MinVoters = request.MinVoters });
                break;
            case RemovalStep.Remove remove:
                spacesAtStake = remove.SpacesAtStake;
                setup.Consensus.Tell(new ChangeConfiguration(ConfigurationChange.ToRemove(remove.Member)));
                break;
        }
    }

    private void OnWritten(WriteOutcome outcome)
    {
        if (refused is not null)
        {
            Answer(outcome.Error is null ? refused : MayBeLeaving(refused.Message));
        }
        else if (outcome.Error is { } failure)
        {
            End(failure.Error == KevaError.OutcomeUnknown ? MayBeLeaving("The leader did not answer in time.") : failure);
        }
        else
        {
            outdated = setup.Views.Current;
            OnTick();
        }
    }

    private static KevaFailure MayBeLeaving(string cause) => new(
        KevaError.OutcomeUnknown, $"{cause} The member was not removed, but may be marked as leaving; see keva cluster status.");

    private void End(KevaFailure? failure)
    {
        if (failure is not null && removal.UndoAfter(failure, setup.Spaces.Table) is { } undo)
        {
            refused = failure;
            setup.Gateway.Tell(new ClientWrite(undo, WriteRouting.Forward));
            return;
        }

        Answer(failure);
    }

    private void Answer(KevaFailure? failure)
    {
        requester.Tell(new RemovalEnded(failure) { SpacesAtStake = spacesAtStake });
        Context.Stop(Self);
    }

    private sealed record Tick;
}
