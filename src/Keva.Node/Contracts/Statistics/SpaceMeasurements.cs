using Keva.Node.Gateway;

namespace Keva.Node.Contracts.Statistics;

/// <summary>What a node knows about a space that it replicates. A space is a key prefix with a Raft group of its own.</summary>
/// <param name="Prefix">The prefix of the space's keys.</param>
/// <param name="View">The members of the space.</param>
/// <param name="Statistics">The statistics of the space's data.</param>
/// <param name="WasReady">Whether the replica has caught up since it started.</param>
internal sealed record SpaceMeasurements(
    string Prefix,
    ClusterView View,
    ConsensusStatistics? Consensus,
    StoreStatistics Statistics,
    GatewayStatistics Requests,
    bool WasReady);
