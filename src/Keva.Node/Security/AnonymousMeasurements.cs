using System.Net;

namespace Keva.Node.Security;

/// <summary>What requests without a token may do in a cluster that has tokens, and who sends such requests to this node.</summary>
/// <param name="Requests">The number of requests without a token since the node started.</param>
/// <param name="Rights">The rights of such requests; empty if they have none, or if the cluster has no tokens.</param>
/// <param name="Since">The time at which the node began counting requests under the current rights.</param>
/// <param name="Clients">The addresses from which such requests came, ordered by the time of their last request, most recent first.</param>
internal sealed record AnonymousMeasurements(
    long Requests, IReadOnlyList<string> Rights, DateTimeOffset Since, IReadOnlyList<AnonymousClient> Clients)
{
    /// <summary>Whether the cluster has confirmed that it has no tokens, so that a request without a token may do everything.</summary>
    public bool IsUnlimited { get; init; }
}

/// <summary>An address from which requests came without a token.</summary>
internal readonly record struct AnonymousClient(IPAddress Address, long Requests, DateTimeOffset LastSeen);
