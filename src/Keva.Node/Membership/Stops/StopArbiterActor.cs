using Akka.Actor;
using Keva.Node.Base;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Membership.Removals;
using Keva.Node.Membership.Votes;
using Keva.Raft;
using Keva.Store.Commands;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Membership.Stops;

/// <summary>The parts of a node that the <see cref="StopArbiterActor"/> needs.</summary>
/// <param name="Views">Group 0, as this node sees it.</param>
/// <param name="Store">The store actor of group 0.</param>
/// <param name="Gateway">The gateway of group 0.</param>
/// <param name="Removals">The <see cref="RemovalStarterActor"/>.</param>
internal sealed record StopArbiterSetup(
    MembershipSettings Settings,
    ClusterViewHolder Views,
    IActorRef Store,
    IActorRef Gateway,
    IActorRef Removals,
    VoteOrder Votes,
    ILogger Logger);

/// <summary>Asks how the last removal of a surplus member has ended. The answer is a <see cref="RemovalEnded"/>.</summary>
internal sealed record GetLastRemoval
{
    public static readonly GetLastRemoval Instance = new();
}

/// <summary>
/// Runs the <see cref="StopPolicy"/> while this node leads group 0: reads the <see cref="MemberRecords"/>, takes the next action, and reads
/// again. All that the next leader needs is in these records.
/// </summary>
internal sealed class StopArbiterActor(StopArbiterSetup setup) : UntypedActor, IWithTimers
{
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private RemovalProgress removal = RemovalProgress.None;
    private RemovalEnded lastRemoval = new(Failure: null);

    // The removal that begins once its member has the permit.
    private RemoveMember? awaitsPermit;
    private int desiredMembers;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => Pause();

    protected override void OnReceive(object received)
    {
        switch (received)
        {
            case Tick: Read(); break;
            case KeysRead read: Decide(MemberRecords.From(read.Pages![0].Keys)); break;
            case WriteOutcome outcome: OnWritten(outcome); break;
            case RemovalEnded ended: OnRemovalEnded(ended); break;
            case GetLastRemoval: Sender.Tell(lastRemoval); break;
            default: Unhandled(received); break;
        }
    }

    // A leader of release 1.3.0 answers no intent. Under such a leader, each node answers its own intent, as the nodes of that release do.
    private static bool Decides(ClusterView view) =>
        view.IsReady && (view.Leader == view.Self || view.LeaderMember?.Capabilities?.HasFlag(NodeAbilities.DecidesStops) == false);

    private void Pause() => Timers.StartSingleTimer(Tick.Instance, Tick.Instance, Interval);

    // The store answers directly, so that an idle gateway need not wake up.
    private void Read()
    {
        if (Decides(setup.Views.Current))
        {
            setup.Store.Tell(new ReadKeys(BatchId: 0, LogIndex.Zero, []) { Ranges = [MemberRecords.Range] });
        }
        else
        {
            Pause();
        }
    }

    private void Decide(MemberRecords records)
    {
        var view = setup.Views.Current;
        desiredMembers = records.Desired?.Count ?? 0;
        setup.Votes.Members = records.VoteOrder;
        switch (Decides(view) ? new StopPolicy(setup.Views.Evaluate(view), records, setup.Settings, removal).Next() : null)
        {
            case StopAction.Answer answer:
                Write(records.ToAnswer(answer.Asked, answer.Given), view);
                break;
            case StopAction.Remove { Request: { OnlyIfFailed: false } request }:
                awaitsPermit = request;
                Write(records.ToGivePermit(request.Name!), view);
                break;
            case StopAction.Remove remove:
                Remove(remove.Request);
                Pause();
                break;
            case StopAction.ReturnPermit:
                Write(records.ToReturnPermit(), view);
                break;
            case StopAction.Forget removed:
                Write(records.ToWithdraw(removed.Member)!, view);
                break;
            case StopAction.OrderVotes order:
                Write(MemberRecords.ToOrderVotes(order.Members), view);
                break;
            default:
                removal = removal.Member is null ? RemovalProgress.None : removal;
                Pause();
                break;
        }
    }

    // A leader's decision must not reach a later leader, which knows more. Only a leader can bind a write to its term.
    private void Write(Transaction change, ClusterView view) =>
        setup.Gateway.Tell(new ClientWrite(change, WriteRouting.Forward) { OnlyInTerm = view.Leader == view.Self ? view.Term : null });

    private void OnWritten(WriteOutcome outcome)
    {
        if (awaitsPermit is { } request && outcome is { Error: null, Transaction.Succeeded: true })
        {
            Remove(request);
        }

        awaitsPermit = null;
        if (outcome.Error is null)
        {
            Read();
        }
        else
        {
            Pause();
        }
    }

    private void Remove(RemoveMember request)
    {
        removal = removal with { Member = request.Name };
        setup.Removals.Tell(request);
    }

    private void OnRemovalEnded(RemovalEnded ended)
    {
        var member = removal.Member!;
        if (ended.Failure is null)
        {
            NodeLog.SurplusRemoved(setup.Logger, member, desiredMembers);
        }

        lastRemoval = ended;
        removal = ended.Failure is { Error: KevaError.QuorumAtRisk }
            ? new RemovalProgress(Member: null, [.. removal.Refused, member])
            : RemovalProgress.None;
    }

    private sealed record Tick
    {
        public static readonly Tick Instance = new();
    }
}
