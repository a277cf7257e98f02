using Keva.Node.Configuration;
using Keva.Node.Gateway;
using Keva.Node.Health;

namespace Keva.Node.Membership.Stops;

/// <summary>
/// The wait of a node that its supervisor will stop in any case. The wait ends without the leader's answer if no answer can come, or if no
/// answer could help. All times are monotonic.
/// </summary>
/// <param name="AskedAt">When the supervisor last asked.</param>
/// <param name="ServedAt">When a request last found this node in a majority.</param>
/// <param name="AllEndingSince">Since when the leader has answered <see cref="StopOutcome.AwaitFirstPod"/>; null if it does not.</param>
internal sealed record StopWait(TimeSpan BeganAt, TimeSpan AskedAt, TimeSpan ServedAt, TimeSpan? AllEndingSince)
{
    // Longer than an election.
    private static readonly TimeSpan MaxOutage = TimeSpan.FromSeconds(10);

    // The time in which an updated pod answers again.
    private static readonly TimeSpan RestartTime = TimeSpan.FromSeconds(30);

    public TimeSpan Waited => AskedAt - BeganAt;

    private bool HasFirstPodStayedAway => AskedAt - AllEndingSince >= RestartTime;

    public static StopWait Begin(TimeSpan now) => new(now, now, now, AllEndingSince: null);

    /// <summary>Whether the supervisor still asks.</summary>
    public bool IsAlive(TimeSpan now) => now - AskedAt < StopIntent.Lifetime;

    public StopWait AfterRequest(ClusterView view, TimeSpan now)
    {
        var serves = view.Health is { HasLeader: true, HasMajority: not false };
        return this with { AskedAt = now, ServedAt = serves ? now : ServedAt };
    }

    public StopWait AfterAnswer(StopAnswer answer) => answer.Outcome switch
    {
        StopOutcome.Unanswered => this,
        StopOutcome.AwaitFirstPod => this with { AllEndingSince = AllEndingSince ?? AskedAt },
        _ => this with { AllEndingSince = null },
    };

    /// <summary>Returns null if the node must wait for the leader.</summary>
    /// <param name="names">The names that the desired state counts; null if the node has no desired state.</param>
    /// <param name="desired">The desired number of members, as far as this node has the log.</param>
    public string? FindReasonNotToWait(ClusterView view, NumberedNames? names, DesiredMembers? desired)
    {
        if (!view.IsMember(view.Self) || view.Health.Voters == 0)
        {
            return $"{view.SelfName} takes no part in a cluster";
        }

        // The other pods may have stopped already, and then no leader answers.
        if (HasFirstPodStayedAway)
        {
            return StopPolicy.AllAreStopping;
        }

        if (AskedAt - ServedAt >= MaxOutage && AllEndingSince is null)
        {
            return $"{view.SelfName} belongs to no majority";
        }

        // While a cluster shrinks, the log may still have the former number. A surplus node must stay until it is removed.
        var members = names is null ? 0 : desired?.Count ?? 0;
        var isTooSmall = Math.Max(view.Health.Voters, members) < ClusterHealth.MinVoters;
        var isSurplus = names?.IsSurplus(view.SelfName, members) == true;
        return isTooSmall && !isSurplus
            ? "a cluster with fewer than three voters can never spare one, so writes will pause while a voter is stopped"
            : null;
    }
}
