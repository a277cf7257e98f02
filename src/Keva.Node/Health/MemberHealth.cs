using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Health;

/// <summary>What is known about one member.</summary>
/// <param name="Id">The member.</param>
/// <param name="Name">The member's name.</param>
/// <param name="Address">The member's address for other nodes, <c>host:port</c>.</param>
/// <param name="Part">Whether the member votes in the current Raft configuration, and in the outgoing one during joint consensus.</param>
/// <param name="Standing">Whether the member is healthy, and if not, why.</param>
internal sealed record MemberHealth(NodeId Id, string Name, string Address, VotingPart Part, MemberStanding Standing)
{
    /// <summary>
    /// Whether the member's process answered when it was asked directly; null if it was not asked. <c>keva cluster status</c> asks each
    /// node directly.
    /// </summary>
    public bool? Answered { get; init; }

    /// <summary>Whether a node with the member's name has answered, but without the member's data.</summary>
    public bool HasLostDirectory { get; init; }

    /// <summary>
    /// Whether the member's certificate is not valid now, or its files for TLS cannot be used. The member may still serve over its open
    /// connections. A node knows this only of itself.
    /// </summary>
    public bool HasUnusableCertificate { get; init; }

    public MemberFitness Fitness { get; init; }

    /// <summary>Whether the member still runs, but has got SIGTERM or leave to stop, or waits for its removal.</summary>
    public bool IsStopping { get; init; }

    /// <summary>Why the member neither votes nor serves; null if it is not known to be in quarantine.</summary>
    public Quarantine? Quarantine { get; private init; }

    public bool IsVoter => Part != VotingPart.None;

    /// <summary>Why the member does not count as healthy, for people.</summary>
    public string Problem => Name + " " + Standing switch
    {
        _ when Quarantine is not null => Quarantine.Problem,
        MemberStanding.Silent => "does not answer",
        MemberStanding.DiskFull => "takes no writes: its disk is full or read-only",
        MemberStanding.DiskStalls => "takes no writes: its disk does not finish them",
        _ when Fitness.Fault is { } fault => fault,
        MemberStanding.LagsBehind => "lags behind",
        _ => Answered switch { true => "is not ready", false => "does not answer this command", _ => "is not known to serve" },
    };

    /// <summary>To its Raft groups, a member in quarantine is silent. It still counts in the size of the quorum.</summary>
    public MemberHealth In(Quarantine? quarantine) =>
        quarantine is null ? this : this with { Quarantine = quarantine, Standing = MemberStanding.Silent };
}
