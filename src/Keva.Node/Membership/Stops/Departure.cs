using Akka.Actor;
using Keva.Node.Contracts;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Membership.Removals;

namespace Keva.Node.Membership.Stops;

/// <summary>
/// Lets a stopping node leave its cluster. Once the leader has given it the stop permit, the node runs its removal, as
/// <c>keva cluster leave</c> does. If it cannot, it stays a member, so that it can start again with its data.
/// </summary>
/// <param name="removals">The <see cref="RemovalStarterActor"/>.</param>
internal sealed class Departure(IActorRef removals, StopPermits permits, ClusterViewHolder views, TimeProvider clock)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    // An election, or the start of a successor, removes an obstacle within this time.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    // An attempt waits up to five seconds for replicas, so none begins later than this before the time limit.
    private static readonly TimeSpan AttemptTime = TimeSpan.FromSeconds(6);

    /// <summary>How long a node may take to leave, before its ordinary stop begins.</summary>
    public static TimeSpan TimeLimitFor(ActorSettings settings) => 2 * settings.ShutdownTimeout;

    /// <summary>Returns why the node stays a member; null if it has left.</summary>
    /// <param name="minVoters">The node stays if it votes, and fewer voters than this would remain.</param>
    public async Task<string?> RunAsync(int minVoters, TimeSpan timeLimit)
    {
        var began = clock.GetTimestamp();
        var hopefulAt = began;
        var mayHaveLeft = false;
        var request = new RemoveMember(Name: null, OnlyIfFailed: false, Force: false)
        {
            IsStopping = true,
            IsUnattended = true,
            MinVoters = minVoters,
        };
        while (true)
        {
            permits.Announce();
            var obstacle = await TryAsync(request, timeLimit);
            if (obstacle is null)
            {
                return null;
            }

            mayHaveLeft |= obstacle.MayHaveLeft;
            if (obstacle.Outlook == Outlook.Passes)
            {
                hopefulAt = clock.GetTimestamp();
            }

            var isHopeless = obstacle.Outlook == Outlook.Stays || clock.GetElapsedTime(hopefulAt) >= Patience;
            if (isHopeless || clock.GetElapsedTime(began) >= timeLimit - AttemptTime)
            {
                return mayHaveLeft ? $"{obstacle.Reason.TrimEnd('.')}; but its removal may still take effect" : obstacle.Reason;
            }

            await Task.Delay(Interval, clock);
        }
    }

    private async Task<Obstacle?> TryAsync(RemoveMember request, TimeSpan timeLimit)
    {
        var view = views.Current;
        if (!views.WasReady)
        {
            return new Obstacle("this node has not caught up since its start", Outlook.Stays);
        }

        // An operator, or an earlier attempt with an unknown outcome, has removed the node. It must still leave the gossip pool.
        if (!view.IsMember(view.Self))
        {
            return ObstacleOf(await RemoveAsync());
        }

        if (view.Leader.IsNone)
        {
            return new Obstacle("this node knows no leader", Outlook.MayPass);
        }

        var answer = await permits.AskToLeaveAsync(request.MinVoters);
        return answer.IsGranted ? ObstacleOf(await RemoveAsync()) : ObstacleOf(answer);

        Task<RemovalEnded?> RemoveAsync() => removals.AskWithinAsync<RemovalEnded>(request, timeLimit, clock);
    }

    private static Obstacle ObstacleOf(StopAnswer refusal) => refusal switch
    {
        { Outcome: StopOutcome.Stay } => new Obstacle(refusal.Reason, Outlook.Stays),
        { Holder: not null } or { Outcome: StopOutcome.Unanswered } => new Obstacle(refusal.Reason, Outlook.Passes),
        _ => new Obstacle(refusal.Reason, Outlook.MayPass),
    };

    private static Obstacle? ObstacleOf(RemovalEnded? ended) => ended switch
    {
        null => new Obstacle("the removal has not ended in time", Outlook.Passes),
        { Failure: null } => null,
        { Failure: { Error: KevaError.ChangeUnderWay } failure } => new Obstacle(failure.Progress ?? failure.Message, Outlook.Passes),
        { Failure: { } failure } => new Obstacle(failure.Message, Outlook.MayPass, failure.Error == KevaError.OutcomeUnknown),
    };

    private enum Outlook
    {
        /// <summary>The cluster is at work, so waiting helps.</summary>
        Passes,

        /// <summary>Waiting helps only for a few seconds.</summary>
        MayPass,
        Stays,
    }

    private sealed record Obstacle(string Reason, Outlook Outlook, bool MayHaveLeft = false);
}
