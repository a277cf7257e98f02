using Akka.Actor;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Routing.Forwarding;
using Keva.Store.Commands;

namespace Keva.Node.Routing.Rounds;

/// <summary>Sends writes to the <see cref="Coordinator"/>, on whichever node leads group 0.</summary>
/// <param name="findParent">Returns the parent of this node's coordinator and forwarder; null before the node is in a cluster.</param>
internal sealed class CoordinatorClient(
    Func<IActorRef?> findParent, ClusterViewHolder views, TimeSpan timeout, TimeProvider clock, RoundStatistics statistics)
{
    /// <param name="spansGroups">False for a write within one group that has met a held key.</param>
    public async Task<WriteOutcome> WriteAsync(ICommand command, bool spansGroups)
    {
        var view = views.Current;
        var write = new ClientWrite(command, WriteRouting.Forward) { OnlyInTerm = view.Term };
        object request = view.Leader == view.Self ? write : new AskMember(view.Leader, write);
        var outcome = !view.Leader.IsNone && findParent() is { } parent
            ? await parent.AskLightly(request, timeout, clock, inTurn: false, static _ => WriteOutcome.Failed(RoundErrors.NoAnswer))
            : WriteOutcome.Failed(RoundErrors.NoCoordinator);

        // The router repeats the other attempts.
        if (outcome.Error is not { IsWrongGroup: true })
        {
            statistics.CountRequest(spansGroups);
        }

        return outcome.Error is { } failure ? outcome with { Error = failure with { Source = FailureSource.Coordinator } } : outcome;
    }
}
