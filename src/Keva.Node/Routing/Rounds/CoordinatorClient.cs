using Akka.Actor;
using Akka.Hosting;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Routing.Forwarding;
using Keva.Store.Commands;

namespace Keva.Node.Routing.Rounds;

/// <summary>Sends writes to the <see cref="Coordinator"/>, on whichever node leads group 0.</summary>
internal sealed class CoordinatorClient(
    IReadOnlyActorRegistry actors, ClusterViewHolder views, TimeSpan timeout, TimeProvider clock, RoundStatistics statistics)
{
    /// <param name="spansGroups">False for a write within one group that has met a held key.</param>
    public async Task<WriteOutcome> WriteAsync(ICommand command, bool spansGroups)
    {
        var view = views.Current;
        var write = new CoordinateWrite(new ClientWrite(command, WriteRouting.Forward) { OnlyInTerm = view.Term });
        var outcome = await (view.Leader switch
        {
            var leader when leader == view.Self && actors.TryGet<RoundsActor>(out var rounds) => AskAsync(rounds, write),
            { IsNone: false } leader when actors.TryGet<ForwarderActor>(out var others) => AskAsync(others, new AskMember(leader, write)),
            _ => Task.FromResult(WriteOutcome.Failed(RoundErrors.NoCoordinator)),
        });

        // The router repeats the other attempts.
        if (outcome.Error is not { IsWrongGroup: true })
        {
            statistics.CountRequest(spansGroups);
        }

        return outcome.Error is { } failure ? outcome with { Error = failure with { Source = FailureSource.Coordinator } } : outcome;
    }

    private Task<WriteOutcome> AskAsync(IActorRef actor, object request) =>
        actor.AskLightly(request, timeout, clock, inTurn: false, static _ => WriteOutcome.Failed(RoundErrors.NoAnswer));
}
