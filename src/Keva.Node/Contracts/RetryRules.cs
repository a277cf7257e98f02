using Keva.Node.Gateway;
using Keva.Raft.Messages;

namespace Keva.Node.Contracts;

/// <summary>What stood between a request and its keys.</summary>
internal enum Obstacle
{
    None,

    /// <summary>The keys, or the coordinator, are somewhere else by now.</summary>
    Moved,

    /// <summary>A round holds the keys.</summary>
    Held,

    /// <summary>A round holds the keys, and the request has waited long enough.</summary>
    StillHeld,
}

internal enum FailureSource
{
    /// <summary>The group of the request's first key.</summary>
    Group,

    /// <summary>The coordinator of rounds. The failure may concern any group.</summary>
    Coordinator,

    /// <summary>A part of a larger request, whose failure is counted and explained already.</summary>
    Subrequest,
}

/// <summary>Says who sends a refused request again. A refusal has changed nothing, so that is safe. An unknown outcome is final.</summary>
internal static class RetryRules
{
    /// <summary>The gateway proposes the write again, unless another leader would refuse it, too.</summary>
    public static bool ByGateway(ProposalRefusal reason) =>
        reason is not (ProposalRefusal.Busy or ProposalRefusal.DiskFull or ProposalRefusal.StoreFull);

    /// <summary>The forwarder asks another member of the group, if the reason lies with the member that has refused.</summary>
    public static bool ByForwarder(KevaFailure failure, bool isRead) => failure.Obstacle == Obstacle.None && failure.Error switch
    {
        KevaError.Busy => isRead,
        var error => error is KevaError.Stopping or KevaError.Joining or KevaError.NotReady or KevaError.NoLeader or KevaError.NotLeader,
    };

    /// <summary>The coordinator sends the write again between two rounds.</summary>
    public static bool ByCoordinator(KevaFailure? failure) => failure?.Obstacle == Obstacle.Held;

    /// <summary>The router looks the keys up again. If a space ends or moves, a request meets a stopping replica, or no route.</summary>
    public static bool ByRouter(KevaFailure? failure, bool hasTableChanged) =>
        failure is { IsWrongGroup: true } || (hasTableChanged && (failure?.Error == KevaError.Stopping || failure == KevaFailure.NoRoute));
}
