using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Http.Answers;
using Keva.Node.Recovery.Repairs;

namespace Keva.Node.Http.Server;

/// <summary>
/// Refuses a request that is meant for another cluster. This check runs before the check of the token. Otherwise the client would
/// conclude that its token was revoked.
/// </summary>
internal sealed class ClusterGuard(IKeyStore store)
{
    private static readonly KevaFailure NoCluster = new(KevaError.Joining, "This node is not yet part of a cluster; nothing was done.");

    private static readonly KevaFailure OtherCluster = new(
        KevaError.WrongCluster, $"This node does not belong to the cluster in {KevaHeaders.ExpectedCluster}; nothing was done.");

    public bool AcceptsAtOnce(HttpExchange exchange) =>
        !exchange.RequestHeaders.TryGetValue(KevaHeaders.ExpectedCluster, out var expected) || expected == store.View.ClusterId;

    /// <summary>Returns null if the request names an id that this cluster had before a repair.</summary>
    public async ValueTask<KevaFailure?> CheckFormerIdsAsync(HttpExchange exchange)
    {
        if (store.View.ClusterId is null)
        {
            return NoCluster;
        }

        var expected = exchange.RequestHeaders[KevaHeaders.ExpectedCluster].ToString();
        var formerIds = await FormerClusters.ReadAsync(store);
        return formerIds.Contains(expected, StringComparer.Ordinal) ? null : OtherCluster;
    }
}
